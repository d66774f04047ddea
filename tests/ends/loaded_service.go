// A service under load, with the defaults of nats.go. Each line of input is a command, and gets one
// line of output. URLS are separated by commas, and tried in their order.
//
//    members COUNT URLS      adds queue members, which take 100 ms for each request in turn
//    requesters COUNT URLS   adds connections among which the requests are divided
//    start RATE              sends so many requests a second, as a Poisson process without retries
//    stream URLS             publishes to the subject `orders` 20 times a second, without retries
//    stopping NAME           names the server that is being stopped
//    report                  ends the load, awaits the answers and prints the counts as JSON
package main

import (
    "bufio"
    "encoding/json"
    "fmt"
    "math/rand"
    "os"
    "strconv"
    "strings"
    "sync"
    "time"

    "github.com/nats-io/nats.go"
)

const (
    serviceTime = 100 * time.Millisecond
    timeout     = 2 * time.Second
    patience    = 15 * time.Second
)

var (
    lock       sync.Mutex
    open       sync.WaitGroup
    requesters []*nats.Conn
    stopping   string
    hasEnded   bool
    // `missed` includes `lost`. `lost_on_staying` counts the lost requests of clients that were not
    // connected to the stopping server.
    counts = map[string]int{"requests": 0, "missed": 0, "lost": 0, "lost_on_staying": 0,
        "publishes": 0, "unacknowledged": 0}
)

func connect(urls string) *nats.Conn {
    made, err := nats.Connect(urls, nats.DontRandomize(), nats.Timeout(patience),
        nats.MaxReconnects(-1))
    if err != nil {
        panic(err)
    }
    return made
}

func count(name string, condition bool) {
    lock.Lock()
    defer lock.Unlock()
    if condition {
        counts[name]++
    }
}

// repeat starts `action` after each `gap`, until the load ends.
func repeat(gap func() time.Duration, action func()) {
    for next := time.Now(); ; next = next.Add(gap()) {
        time.Sleep(time.Until(next))
        lock.Lock()
        if hasEnded {
            lock.Unlock()
            return
        }
        open.Add(1)
        lock.Unlock()
        go func() {
            defer open.Done()
            action()
        }()
    }
}

func request() {
    lock.Lock()
    from, leaving := requesters[rand.Intn(len(requesters))], stopping
    lock.Unlock()
    reconnects, server, begin := from.Stats().Reconnects, from.ConnectedServerName(), time.Now()
    _, err := from.Request("work", nil, patience)
    // A request may also have been sent shortly before its server began to stop.
    hasStayed := server != "" && server != leaving &&
        from.IsConnected() && from.Stats().Reconnects == reconnects
    count("requests", true)
    count("missed", err != nil || time.Since(begin) > timeout)
    count("lost", err != nil)
    count("lost_on_staying", err != nil && hasStayed)
}

func addMember(urls string) {
    member := connect(urls)
    member.QueueSubscribe("work", "workers", func(job *nats.Msg) {
        time.Sleep(serviceTime)
        job.Respond(nil)
    })
    member.Flush()
}

func obey(words []string) {
    number, _ := strconv.ParseFloat(words[1], 64)
    switch words[0] {
    case "members":
        for ; number > 0; number-- {
            addMember(words[2])
        }
    case "requesters":
        for ; number > 0; number-- {
            added := connect(words[2])
            lock.Lock()
            requesters = append(requesters, added)
            lock.Unlock()
        }
    case "start":
        // The fixed seed gives the servers of a comparison the same arrivals.
        arrivals := rand.New(rand.NewSource(1))
        go repeat(func() time.Duration {
            return time.Duration(arrivals.ExpFloat64() / number * float64(time.Second))
        }, request)
    case "stream":
        publisher := connect(words[1])
        go repeat(func() time.Duration { return time.Second / 20 }, func() {
            answer, err := publisher.Request("orders", nil, timeout)
            count("publishes", true)
            count("unacknowledged", err != nil || strings.Contains(string(answer.Data), "error"))
        })
    case "stopping":
        lock.Lock()
        stopping = words[1]
        lock.Unlock()
    }
}

func main() {
    for input := bufio.NewScanner(os.Stdin); input.Scan() && input.Text() != "report"; {
        obey(strings.Fields(input.Text()))
        fmt.Println("ok")
    }
    lock.Lock()
    hasEnded = true
    lock.Unlock()
    open.Wait()
    json.NewEncoder(os.Stdout).Encode(counts)
}
