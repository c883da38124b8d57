// The same work on other brokers: `peers nats|redis --address HOST:PORT [--seconds N]`. Prints a JSON document for each kind of work.
// The server is started by scripts/bench_peers; this is its client, through the library that the broker's makers publish.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"time"
)

const (
	recordBytes  = 100
	inFlight     = 1000
	batchRecords = 1000
	// Batches that are sent but not yet acknowledged.
	batchesInFlight = 5
)

// One kind of work and what it came to.
type result struct {
	Work          string  `json:"work"` // requests, batches, single, consume
	RecordsPerS   float64 `json:"records_per_s"`
	Mode          string  `json:"mode,omitempty"`
	P50Us         float64 `json:"p50_us,omitempty"`
	FailureReason string  `json:"failure,omitempty"`
}

// What each broker's driver offers.
type broker interface {
	prepare() error                                 // an empty stream
	requests(records int) error                     // a request for every record, `inFlight` of them unanswered
	batchModes() map[string]func(records int) error // each of its ways to send batches of `batchRecords`
	single() error                                  // one record, answered
	consume(records int) error                      // from the beginning of what was published
}

var payload = bytes.Repeat([]byte("s"), recordBytes)

// Calls `work` so many times, from `workers` goroutines.
func inParallel(workers, times int, work func() error) error {
	var left atomic.Int64
	left.Store(int64(times))
	ended := make(chan error, workers)
	for range workers {
		go func() {
			var err error
			for err == nil && left.Add(-1) >= 0 {
				err = work()
			}
			ended <- err
		}()
	}
	var all error
	for range workers {
		all = errors.Join(all, <-ended)
	}
	return all
}

// Publishes more and more records into an empty stream, until a round lasts long enough. Returns that round's records too.
func publishing(work string, seconds float64, b broker, run func(int) error) (result, int) {
	for records := batchRecords; ; {
		err := b.prepare()
		start := time.Now()
		if err == nil {
			err = run(records)
		}
		took := time.Since(start).Seconds()
		if err != nil {
			return result{Work: work, FailureReason: err.Error()}, 0
		}
		if took >= seconds {
			return result{Work: work, RecordsPerS: float64(records) / took}, records
		}
		records = (int(float64(records)*min(20, 1.2*seconds/took))/batchRecords + 1) * batchRecords
	}
}

// Reads the whole stream again and again.
func consuming(seconds float64, b broker, stored int) result {
	read, start := 0, time.Now()
	for ; time.Since(start).Seconds() < seconds; read += stored {
		if err := b.consume(stored); err != nil {
			return result{Work: "consume", FailureReason: err.Error()}
		}
	}
	return result{Work: "consume", RecordsPerS: float64(read) / time.Since(start).Seconds()}
}

func singles(seconds float64, b broker) result {
	var took []float64
	for start := time.Now(); time.Since(start).Seconds() < seconds; {
		before := time.Now()
		if err := b.single(); err != nil {
			return result{Work: "single", FailureReason: err.Error()}
		}
		took = append(took, float64(time.Since(before).Nanoseconds())/1e3)
	}
	sort.Float64s(took)
	return result{Work: "single", P50Us: took[len(took)/2]}
}

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: peers nats|redis --address HOST:PORT [--seconds N] [--replicas N] [--work A,B]")
		os.Exit(2)
	}
	flags := flag.NewFlagSet("peers", flag.ExitOnError)
	address := flags.String("address", "", "HOST:PORT")
	seconds := flags.Float64("seconds", 3, "the least time for each kind of work")
	work := flags.String("work", "single,requests,batches,consume", "consume needs batches")
	replicas := flags.Int("replicas", 1, "copies of the stream (nats)")
	_ = flags.Parse(os.Args[2:])

	var b broker
	var err error
	switch os.Args[1] {
	case "nats":
		b, err = connectNats(*address, *replicas)
	case "redis":
		b, err = connectRedis(*address)
	default:
		err = fmt.Errorf("no such broker: %s", os.Args[1])
	}
	if err == nil {
		err = b.prepare()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
	print := json.NewEncoder(os.Stdout)
	if strings.Contains(*work, "single") {
		_ = print.Encode(singles(*seconds, b))
	}
	if strings.Contains(*work, "requests") {
		got, _ := publishing("requests", *seconds, b, b.requests)
		_ = print.Encode(got)
	}
	if !strings.Contains(*work, "batches") {
		return
	}
	var got result
	stored, modes := 0, b.batchModes()
	for _, mode := range slices.Sorted(maps.Keys(modes)) {
		got, stored = publishing("batches", *seconds, b, modes[mode])
		got.Mode = mode
		_ = print.Encode(got)
	}
	if strings.Contains(*work, "consume") && stored > 0 {
		_ = print.Encode(consuming(*seconds, b, stored))
	}
}
