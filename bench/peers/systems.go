// Makes one booking in each of the systems that the load generator compares: etcd, PostgreSQL, and an HTTP gateway.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/lib/pq"
	"go.etcd.io/etcd/clientv3"
)

// Connects to etcd's leader only, because a follower would forward each request to it.
func connectToLeader(endpoints []string) *clientv3.Client {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		for _, endpoint := range endpoints {
			client := must(clientv3.New(clientv3.Config{Endpoints: []string{endpoint}}))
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

// A booking is one key, which must not exist yet.
func etcd(endpoints string) book {
	client := connectToLeader(strings.Split(endpoints, ","))
	return func(numbers ...int64) {
		var areFree []clientv3.Cmp
		var puts []clientv3.Op
		for _, number := range numbers {
			suite := fmt.Sprintf("V%d/A-%d", number%*voyages, number / *voyages)
			areFree = append(areFree, clientv3.Compare(clientv3.CreateRevision(suite), "=", 0))
			puts = append(puts, clientv3.OpPut(suite, fmt.Sprint(number)))
		}
		if !must(client.Txn(context.Background()).If(areFree...).Then(puts...).Commit()).Succeeded {
			log.Fatal("a suite was taken")
		}
	}
}

// A booking is a row with two unique indexes. The callers share a pool of connections, as a site's would.
func postgresql(url string) book {
	const maxConnections = separateClients
	database := must(sql.Open("postgres", url))
	database.SetMaxOpenConns(maxConnections)
	database.SetMaxIdleConns(maxConnections)
	must(database.Exec(`DROP TABLE IF EXISTS bookings;
		CREATE TABLE bookings (id bigint PRIMARY KEY, voyage int NOT NULL, suite int NOT NULL, UNIQUE (voyage, suite))`))
	one := must(database.Prepare("INSERT INTO bookings VALUES ($1, $2, $3)"))
	many := must(database.Prepare("INSERT INTO bookings SELECT n, n % $2, n / $2 FROM unnest($1::bigint[]) AS n"))
	for i := 0; i < maxConnections; i++ { // fills the pool now, because each connection starts a process
		defer must(database.Conn(context.Background())).Close()
	}
	// The pool of database/sql (Go 1.19.8) gives a free connection to an arbitrary waiter, which adds a tail of latencies.
	inUse := make(chan bool, maxConnections)
	return func(numbers ...int64) {
		inUse <- true
		defer func() { <-inUse }()
		if n := numbers[0]; len(numbers) == 1 {
			must(one.Exec(n, n%*voyages, n / *voyages))
		} else {
			must(many.Exec(pq.Array(numbers), *voyages))
		}
	}
}

// A booking is a PUT with an idempotency key, as Breakwater's gateway takes it. HTTP cannot join bookings.
func overHTTP(url string) book {
	transport := &http.Transport{MaxIdleConnsPerHost: *callers}
	return func(numbers ...int64) {
		n := numbers[0]
		body := strings.NewReader(fmt.Sprintf(`{"voyage":"V%d","class":"A"}`, n%*voyages))
		request := must(http.NewRequest("PUT", fmt.Sprint(url, "/v1/bookings/", n), body))
		request.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {fmt.Sprint("booking-key-", n)}}
		response := must(transport.RoundTrip(request))
		defer response.Body.Close()
		if answer := must(io.ReadAll(response.Body)); response.StatusCode/100 != 2 {
			log.Fatalf("%s: %s", response.Status, answer)
		}
	}
}

// Puts an HTTP server in front of etcd or PostgreSQL, as Breakwater has its gateway. Returns its URL.
func serveHTTP(client book) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go http.Serve(listener, http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		client(must(strconv.ParseInt(path.Base(request.URL.Path), 10, 64)))
		response.Write(must(io.ReadAll(request.Body)))
	}))
	return "http://" + listener.Addr().String()
}
