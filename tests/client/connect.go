// Connects with nats.go to each list of URLs on standard input, and prints whether that works.
// Each list is a JSON string, and the argument is the file of trusted authorities.
package main

import (
    "encoding/json"
    "fmt"
    "os"
    "time"

    "github.com/nats-io/nats.go"
)

func main() {
    os.Setenv("SSL_CERT_FILE", os.Args[1])
    input := json.NewDecoder(os.Stdin)
    for urls := ""; input.Decode(&urls) == nil; {
        connection, err := nats.Connect(urls, nats.DontRandomize(), nats.Timeout(30*time.Second))
        if err == nil {
            connection.Close()
        }
        fmt.Println(err == nil)
    }
}
