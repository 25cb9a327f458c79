// A load generator that compares Breakwater with etcd and PostgreSQL, for scripts/dev/bench-peers. Each caller books a
// suite, waits for the answer, and books the next. It prints the bookings a second, and the p50 and p99 latency in ms.
package main

import (
	"flag"
	"fmt"
	"log"
	"sort"
	"sync"
	"sync/atomic"
	"time"
)

var (
	system  = flag.String("system", "", "etcd, postgresql or http")
	address = flag.String("address", "", "etcd's endpoints with commas, or a URL")
	callers = flag.Int("callers", 1, "bookings in flight")
	joiners = flag.Int("joiners", 0, "clients that join the waiting calls of their callers; 0: each call is a transaction")
	front   = flag.Bool("front", false, "put an HTTP server between the callers and the clients")
	voyages = flag.Int64("voyages", 1, "how many voyages the bookings are spread over")
	rate    = flag.Int("rate", 0, "for a failover of etcd: begin so many bookings a second, and print the longest wait")
	warmUp  = flag.Duration("warm-up", 0, "the time before the window")
	window  = flag.Duration("window", time.Second, "the time that is measured")
)

// The number of clients, each with its own connection, when calls are not joined. `breakwater bench` uses the same.
const separateClients = 64

// Makes the bookings with these numbers in one transaction. It ends the program if one is refused.
type book func(numbers ...int64)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Joins waiting calls into one transaction. Like Breakwater's client, it briefly waits for the callers that it has
// just answered. Otherwise the first of them would get a transaction of its own.
func joined(transaction book) book {
	type call struct {
		number int64
		done   *sync.WaitGroup
	}
	waiting := make(chan call, *callers)
	go func() {
		for expected := 1; ; {
			calls := []call{<-waiting}
			for late := time.After(4 * time.Millisecond); len(calls) < expected || len(waiting) > 0; {
				select {
				case next := <-waiting:
					calls = append(calls, next)
				case <-late:
					expected = 0
				}
			}
			var numbers []int64
			for _, c := range calls {
				numbers = append(numbers, c.number)
			}
			transaction(numbers...)
			expected = len(calls) + len(waiting)
			for _, c := range calls {
				c.done.Done()
			}
		}
	}()
	return func(numbers ...int64) {
		var done sync.WaitGroup
		done.Add(len(numbers))
		for _, number := range numbers {
			waiting <- call{number, &done}
		}
		done.Wait()
	}
}

// Returns one latency for each answer that arrives within the window, in ascending order.
func measure(clients []book) (latencies []float64) {
	var last atomic.Int64
	from := time.Now().Add(*warmUp)
	until := from.Add(*window)
	results := make(chan []float64)
	for i := 0; i < *callers; i++ {
		go func(client book) {
			var own []float64
			for now := time.Now(); now.Before(until); {
				begun := now
				client(last.Add(1))
				if now = time.Now(); now.After(from) && now.Before(until) {
					own = append(own, 1000*now.Sub(begun).Seconds())
				}
			}
			results <- own
		}(clients[i%len(clients)])
	}
	for i := 0; i < *callers; i++ {
		latencies = append(latencies, <-results...)
	}
	sort.Float64s(latencies)
	return
}

func main() {
	flag.Parse()
	if *rate > 0 {
		fmt.Println(longestWait(*address, *rate))
		return
	}
	connect := map[string]func(string) book{"etcd": etcd, "postgresql": postgresql, "http": overHTTP}[*system]
	clients := []book{connect(*address)}
	if *system == "etcd" && *joiners == 0 { // PostgreSQL's pool has that many connections already
		for len(clients) < *callers && len(clients) < separateClients {
			clients = append(clients, connect(*address))
		}
	}
	if transaction := clients[0]; *joiners > 0 {
		for clients = nil; len(clients) < *joiners; {
			clients = append(clients, joined(transaction))
		}
	}
	if *front {
		clients = []book{overHTTP(serveHTTP(clients[0]))}
	}
	latencies := measure(clients)
	count := len(latencies)
	if count == 0 {
		log.Fatal("no booking was answered within the window; give a longer one")
	}
	fmt.Println(float64(count)/window.Seconds(), latencies[count/2], latencies[count*99/100])
}
