// A service with eight queue members, a `>` subscriber and a requester that never retries, all
// with the defaults of nats.go. The arguments are the file of trusted authorities, the requester's
// URL, and the URLs of the others. The first line of input starts the requests. For each later one,
// the program prints how many requests were answered and how many were not.
package main

import (
    "bufio"
    "fmt"
    "os"
    "strconv"
    "sync"
    "sync/atomic"
    "time"

    "github.com/nats-io/nats.go"
)

func must[T any](value T, err error) T {
    if err != nil {
        panic(err)
    }
    return value
}

func connect(name, url string) *nats.Conn {
    return must(nats.Connect(url, nats.Name(name), nats.RootCAs(os.Args[1]),
        nats.UserInfo(name, name), nats.Timeout(30*time.Second)))
}

func main() {
    urls := os.Args[3:]
    for i := 0; i < 8; i++ {
        member := connect("member", urls[i%len(urls)])
        must(member.QueueSubscribe("work", "workers", func(request *nats.Msg) {
            time.Sleep(20 * time.Millisecond)
            request.Respond(request.Data)
        }))
        must(0, member.Flush())
    }
    for _, url := range os.Args[2:] {
        must(connect("any", url).Subscribe(">", func(*nats.Msg) {}))
    }
    requester, input := connect("any", os.Args[2]), bufio.NewScanner(os.Stdin)
    fmt.Println("subscribed")
    input.Scan()
    var sent, answered, lost atomic.Int64
    var open sync.RWMutex
    for i := 0; i < 16; i++ {
        go func() {
            for {
                open.RLock()
                number := strconv.FormatInt(sent.Add(1), 10)
                reply, err := requester.Request("work", []byte(number), 20*time.Second)
                if err == nil && string(reply.Data) == number {
                    answered.Add(1)
                } else {
                    lost.Add(1)
                }
                open.RUnlock()
            }
        }()
    }
    for input.Scan() {
        open.Lock()
        fmt.Println(answered.Load(), lost.Load())
        open.Unlock()
    }
}
