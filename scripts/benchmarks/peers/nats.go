package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/synadia-io/orbit.go/jetstreamext"
)

const (
	stream     = "BENCH"
	subject    = "bench.records"
	natsWithin = 60 * time.Second
	// A cluster that has just been started has no leader yet for a while.
	askAgainAfter = 200 * time.Millisecond
)

type natsBroker struct {
	js       jetstream.JetStream
	replicas int
}

func connectNats(address string, replicas int) (broker, error) {
	conn, err := nats.Connect("nats://" + address)
	if err != nil {
		return nil, err
	}
	js, err := jetstream.New(conn, jetstream.WithPublishAsyncMaxPending(inFlight), jetstream.WithDefaultTimeout(natsWithin))
	return &natsBroker{js, replicas}, err
}

func (b *natsBroker) prepare() error {
	deadline := time.Now().Add(natsWithin)
	for {
		err := b.makeStream()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(askAgainAfter)
	}
}

func (b *natsBroker) makeStream() error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := b.js.DeleteStream(ctx, stream); err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	_, err := b.js.CreateStream(ctx, jetstream.StreamConfig{Name: stream, Subjects: []string{subject}, Storage: jetstream.FileStorage,
		Replicas: b.replicas, AllowAtomicPublish: true, AllowBatchPublish: true})
	return err
}

func (b *natsBroker) requests(records int) error {
	last := make([]jetstream.PubAckFuture, 0, records)
	for i := 0; i < records; i++ {
		future, err := b.js.PublishAsync(subject, payload, jetstream.WithStallWait(natsWithin))
		if err != nil {
			return err
		}
		last = append(last, future)
	}
	for _, future := range last {
		select {
		case <-future.Ok():
		case err := <-future.Err():
			return err
		case <-time.After(natsWithin):
			return errors.New("no answer")
		}
	}
	return nil
}

func (b *natsBroker) batchModes() map[string]func(int) error {
	return map[string]func(int) error{"atomic": b.atomicBatches, "fast ingest": b.fastIngest}
}

// Only the last message of each batch is acknowledged, once all of it is stored.
func (b *natsBroker) atomicBatches(records int) error {
	return inParallel(batchesInFlight, records/batchRecords, func() error {
		batch, err := jetstreamext.NewBatchPublisher(b.js)
		for i := 1; i < batchRecords && err == nil; i++ {
			err = batch.Add(subject, payload)
		}
		if err == nil {
			_, err = batch.Commit(context.Background(), subject, payload)
		}
		return err
	})
}

// Each message is stored as it arrives, and the server acknowledges up to `batchRecords` at once.
func (b *natsBroker) fastIngest(records int) error {
	flow := jetstreamext.FastPublishFlowControl{Flow: batchRecords, MaxOutstandingAcks: 3, AckTimeout: natsWithin}
	publisher, err := jetstreamext.NewFastPublisher(b.js, flow)
	for i := 1; i < records && err == nil; i++ {
		_, err = publisher.Add(subject, payload)
	}
	if err == nil {
		_, err = publisher.Commit(context.Background(), subject, payload)
	}
	return err
}

func (b *natsBroker) single() error {
	_, err := b.js.Publish(context.Background(), subject, payload)
	return err
}

func (b *natsBroker) consume(records int) error {
	consumer, err := b.js.OrderedConsumer(context.Background(), stream, jetstream.OrderedConsumerConfig{})
	if err != nil {
		return err
	}
	all := make(chan struct{})
	seen := 0
	reading, err := consumer.Consume(func(message jetstream.Msg) {
		if len(message.Data()) == recordBytes {
			seen++
		}
		if seen == records {
			close(all)
		}
	}, jetstream.PullMaxMessages(10_000))
	if err != nil {
		return err
	}
	defer reading.Stop()
	select {
	case <-all:
		return nil
	case <-time.After(natsWithin):
		return fmt.Errorf("only some of %d records came", records)
	}
}
