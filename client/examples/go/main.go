// Produces one record, then prints its partition from the start. Written from schema/PROTOCOL.md.
//
//	go run . readings boiler 71.5
//
// SEDGE_NODES names a node. For a mesh with keys, also set SEDGE_MESH_KEY and SEDGE_IDENTITY.
// The binding uses cgo and needs libzmq3-dev.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"os"
	"regexp"
	"strings"
	"syscall"
	"time"

	zmq "github.com/pebbe/zmq4"
	"github.com/vmihailenco/msgpack/v5"
)

const timeout = 10 * time.Second

// After these errors the node has stored nothing, so even a plain produce is safe to repeat.
var retriable = map[string]bool{
	"busy": true, "disk_full": true, "not_enough_replicas": true,
	"not_leader": true, "shutting_down": true, "storage_failed": true,
}

type fields = map[string]any

// response holds the fields that this program uses, of any API.
type response struct {
	Message   string   `msgpack:"message"`
	Partition uint32   `msgpack:"partition"`
	Offset    uint64   `msgpack:"offset"`
	Records   []record `msgpack:"records"`
}

// record and header are arrays on the wire, so the order of their fields matters.
type record struct {
	Offset, TimestampMs uint64
	Key, Value          []byte
	Headers             map[string][]byte
}

type header struct {
	Version, CorrelationID uint64
	Error                  string
	Fields                 response
}

// client is a connection with one request in flight at a time.
type client struct {
	socket *zmq.Socket
	lastID uint64
}

// setKey reads one Z85 key from a ZeroMQ certificate into a socket option.
func setKey(set func(string) error, file, name string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	match := regexp.MustCompile(`(?m)^\s*` + name + `\s*=\s*["'](.{40})["']`).FindSubmatch(text)
	if match == nil {
		return fmt.Errorf("%s has no %s", file, name)
	}
	return set(string(match[1]))
}

func (c *client) connect(address, meshKey, identity string) error {
	if (meshKey == "") != (identity == "") {
		return errors.New("set both SEDGE_MESH_KEY and SEDGE_IDENTITY, or neither")
	}
	results := []error{c.socket.SetLinger(0), c.socket.SetSndtimeo(timeout), c.socket.SetRcvtimeo(timeout)}
	if meshKey != "" {
		results = append(results,
			setKey(c.socket.SetCurveServerkey, meshKey, "public-key"),
			setKey(c.socket.SetCurvePublickey, identity, "public-key"),
			setKey(c.socket.SetCurveSecretkey, identity, "secret-key"))
	}
	if err := cmp.Or(results...); err != nil {
		return err
	}
	if !strings.Contains(address, "://") {
		address = "tcp://" + address
	}
	return c.socket.Connect(address)
}

// request retries until the timeout, and returns any other error at once.
func (c *client) request(api string, request fields) (response, error) {
	deadline := time.Now().Add(timeout)
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		h, err := c.exchange(api, request)
		switch {
		case zmq.AsErrno(err) == zmq.Errno(syscall.EAGAIN):
			return response{}, fmt.Errorf(
				"no response to %s, which may still have succeeded; check the address and the keys", api)
		case err != nil || h.Error == "ok":
			return h.Fields, err
		case !retriable[h.Error] || time.Now().After(deadline):
			return response{}, fmt.Errorf("%s: %s", h.Error, h.Fields.Message)
		}
		time.Sleep(pause)
	}
}

func (c *client) exchange(api string, request fields) (header, error) {
	c.lastID++
	frame, err := msgpack.Marshal([]any{1, api, c.lastID, request})
	if err != nil {
		return header{}, err
	}
	if _, err := c.socket.SendBytes(frame, 0); err != nil {
		return header{}, err
	}
	for {
		var h header
		frames, err := c.socket.RecvMessageBytes(0)
		if err == nil {
			err = msgpack.Unmarshal(frames[0], &h)
		}
		if err != nil || h.CorrelationID == c.lastID { // Any other id belongs to a request that timed out.
			return h, err
		}
	}
}

func text(bytes []byte) string {
	if bytes == nil {
		return "null"
	}
	return string(bytes)
}

func run(topic, key, value string) error {
	socket, err := zmq.NewSocket(zmq.DEALER)
	if err != nil {
		return err
	}
	defer socket.Close()
	address, _, _ := strings.Cut(os.Getenv("SEDGE_NODES"), ",")
	address = cmp.Or(address, "127.0.0.1:7701")
	c := client{socket: socket}
	if err := c.connect(address, os.Getenv("SEDGE_MESH_KEY"), os.Getenv("SEDGE_IDENTITY")); err != nil {
		return err
	}

	stored, err := c.request("produce", fields{"topic": topic, "key": []byte(key), "value": []byte(value)})
	if err != nil {
		return err
	}
	fmt.Printf("stored in partition %d at offset %d\n", stored.Partition, stored.Offset)

	start, err := c.request("list_offsets", fields{"topic": topic, "partition": stored.Partition, "at": "start"})
	if err != nil {
		return err
	}
	for offset := start.Offset; offset <= stored.Offset; {
		fetched, err := c.request("fetch", fields{
			"topic": topic, "partition": stored.Partition, "offset": offset, "plain": true, "max_wait_ms": 1000,
		})
		if err != nil {
			return err
		}
		for _, r := range fetched.Records {
			fmt.Println(r.Offset, text(r.Key), text(r.Value))
			offset = r.Offset + 1
		}
	}
	return nil
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 {
		log.Print("usage: go run . TOPIC KEY VALUE")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2], os.Args[3]); err != nil {
		log.Fatal(err)
	}
}
