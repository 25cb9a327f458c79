#!/bin/sh
# Version: Go 1.19.8, Debian 12's package 1.19.8-2.
# Behaviour: when all connections of a database/sql pool are in use, a free one goes to an arbitrary waiter, not to the one
# that has waited longest. A load generator with more callers than connections then reports a long tail of latencies that
# the database did not cause. This script needs Debian 12, and no database.
# Output seen:
#   100 waiters were served in the order of their arrival: false
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get download -qq golang-1.19-go=1.19.8-2 golang-1.19-src=1.19.8-2
for package in *.deb; do dpkg -x "$package" .; done

cat >main.go <<'GO'
package main

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"runtime"
	"sort"
)

type idle struct{ driver.Conn }

func (idle) Open(string) (driver.Conn, error) { return idle{}, nil }

func main() {
	sql.Register("idle", idle{})
	pool, _ := sql.Open("idle", "")
	pool.SetMaxOpenConns(1)
	only, _ := pool.Conn(context.Background())
	served, order := make(chan int), make([]int, 100)
	for i := range order {
		go func(arrival int) {
			connection, _ := pool.Conn(context.Background())
			served <- arrival
			connection.Close()
		}(i)
		for pool.Stats().WaitCount <= int64(i) {
			runtime.Gosched()
		}
	}
	only.Close()
	for i := range order {
		order[i] = <-served
	}
	fmt.Println(len(order), "waiters were served in the order of their arrival:", sort.IntsAreSorted(order))
}
GO
seen=$(GOROOT="$work/usr/lib/go-1.19" GOCACHE="$work/cache" usr/lib/go-1.19/bin/go run main.go)
echo "$seen"
[ "${seen##* }" = false ] || {
  echo "the behaviour has changed" >&2
  exit 1
}
