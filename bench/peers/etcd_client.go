// Books suites in etcd with its official gRPC client, and prints the bookings per second. For scripts/bench-peers.
//
//	etcd_client ENDPOINT,... BOOKINGS BUNDLE IN_FLIGHT
//
// A booking is one key, which is written only if it does not exist. A bundle is one transaction.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func argument(place int) int64 {
	number, err := strconv.ParseInt(os.Args[place], 10, 64)
	must(err)
	return number
}

// A follower would forward each request to the leader.
func connectToLeader(endpoints []string) *clientv3.Client {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		for _, endpoint := range endpoints {
			client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
			must(err)
			limited, cancel := context.WithTimeout(context.Background(), time.Second)
			status, err := client.Status(limited, endpoint)
			cancel()
			if err == nil && status.Leader == status.Header.MemberId {
				return client
			}
			client.Close()
		}
	}
	log.Fatal("etcd has no leader")
	return nil
}

func book(client *clientv3.Client, first, end, voyages int64) {
	var areFree []clientv3.Cmp
	var puts []clientv3.Op
	for number := first; number < end; number++ {
		suite := fmt.Sprintf("V%d/A-%d", number%voyages, number/voyages+1)
		areFree = append(areFree, clientv3.Compare(clientv3.CreateRevision(suite), "=", 0))
		puts = append(puts, clientv3.OpPut(suite, strconv.FormatInt(rand.Int63(), 10)))
	}
	answer, err := client.Txn(context.Background()).If(areFree...).Then(puts...).Commit()
	must(err)
	if !answer.Succeeded {
		log.Fatal("a suite was taken")
	}
}

func main() {
	client := connectToLeader(strings.Split(os.Args[1], ","))
	bookings, bundle, inFlight := argument(2), argument(3), argument(4)
	var taken int64
	var callers sync.WaitGroup
	begun := time.Now()
	for caller := int64(0); caller < inFlight/bundle; caller++ {
		callers.Add(1)
		go func() {
			defer callers.Done()
			for end := atomic.AddInt64(&taken, bundle); end <= bookings; end = atomic.AddInt64(&taken, bundle) {
				book(client, end-bundle, end, (bookings+999)/1000)
			}
		}()
	}
	callers.Wait()
	fmt.Println(float64(bookings/bundle*bundle) / time.Since(begun).Seconds())
}
