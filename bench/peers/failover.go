// Measures how long bookings wait when etcd loses its leader.
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// Begins `rate` bookings a second at etcd, whether or not the earlier ones are answered. It prints a line after the
// warm-up, so that its caller can end the leader. Returns the longest wait of a booking, in milliseconds.
func longestWait(endpoints string, rate int) (longest float64) {
	members := strings.Split(endpoints, ",")
	connectToLeader(members).Close() // waits for the first election
	client := must(clientv3.New(clientv3.Config{Endpoints: members}))
	time.AfterFunc(*warmUp, func() { fmt.Println("warm") })

	waits := make(chan float64)
	count := int((*warmUp + *window).Seconds() * float64(rate))
	due := time.Tick(time.Second / time.Duration(rate))
	for number := 0; number < count; number++ {
		go func(suite string, begun time.Time) {
			for !tryToBook(client, suite) {
				if time.Since(begun) > time.Minute {
					log.Fatal("etcd has not replaced its leader")
				}
				time.Sleep(10 * time.Millisecond)
			}
			waits <- 1000 * time.Since(begun).Seconds()
		}(fmt.Sprint("V/A-", number), <-due)
	}
	for ; count > 0; count-- {
		longest = math.Max(longest, <-waits)
	}
	return
}

// Tries one booking with a short timeout, because a proposal that a follower forwards to a dead leader is lost. If the
// suite is taken, an earlier attempt of ours has taken it.
func tryToBook(client *clientv3.Client, suite string) bool {
	limited, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	isFree := clientv3.Compare(clientv3.CreateRevision(suite), "=", 0)
	_, err := client.Txn(limited).If(isFree).Then(clientv3.OpPut(suite, "booked")).Commit()
	return err == nil
}
