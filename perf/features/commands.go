// The counterpart of Wirebird's commands in perf/run features. It stands in for the nats CLI, which
// Debian lacks, and does only what the rows need with the same library.
//
//    commands pub|req|sub SUBJECT [TEXT | --count N] --no-context --server ADDRESS
package main

import (
    "bufio"
    "fmt"
    "io"
    "log"
    "os"
    "strconv"
    "time"

    "github.com/nats-io/nats.go"
)

const timeout = 30 * time.Second

func check(err error) {
    if err != nil {
        log.Fatal(err)
    }
}

func must[T any](value T, err error) T {
    check(err)
    return value
}

func printMessages(connection *nats.Conn, subject string, count int) {
    output, done := bufio.NewWriter(os.Stdout), make(chan bool)
    subscription := must(connection.Subscribe(subject, func(message *nats.Msg) {
        fmt.Fprintf(output, "%s %s\n", message.Subject, message.Data)
        if count--; count == 0 {
            close(done)
        }
    }))
    check(subscription.SetPendingLimits(-1, -1))
    <-done
    check(output.Flush())
}

func main() {
    command, subject, rest := os.Args[1], os.Args[2], os.Args[3:len(os.Args)-3]
    connection := must(nats.Connect(os.Args[len(os.Args)-1]))
    switch {
    case command == "sub":
        printMessages(connection, subject, must(strconv.Atoi(rest[1])))
    case command == "req":
        fmt.Printf("%s\n", must(connection.Request(subject, []byte(rest[0]), timeout)).Data)
    case len(rest) > 0:
        check(connection.Publish(subject, []byte(rest[0])))
    default:
        check(connection.Publish(subject, must(io.ReadAll(os.Stdin))))
    }
    if command == "pub" {
        check(connection.Flush())
    }
}
