package main

import (
	"context"
	"io"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	key       = "bench"
	readCount = 1000
	// Pipelines that are under way at once, each on a connection of the client's pool.
	requestPipelines = 2
)

type redisBroker struct {
	client *redis.Client
	add    *redis.XAddArgs
}

func connectRedis(address string) (broker, error) {
	client := redis.NewClient(&redis.Options{Addr: address, ReadTimeout: time.Minute, WriteTimeout: time.Minute})
	return &redisBroker{client, &redis.XAddArgs{Stream: key, Values: []any{"v", payload}}}, client.Ping(context.Background()).Err()
}

func (b *redisBroker) prepare() error { return b.client.Del(context.Background(), key).Err() }

func (b *redisBroker) addAll(pipeline redis.Pipeliner, records int) error {
	for i := 0; i < records; i++ {
		pipeline.XAdd(context.Background(), b.add)
	}
	_, err := pipeline.Exec(context.Background())
	return err
}

func (b *redisBroker) requests(records int) error {
	const each = inFlight / requestPipelines
	return inParallel(requestPipelines, records/each, func() error { return b.addAll(b.client.Pipeline(), each) })
}

// MULTI ... EXEC: what comes nearest to a batch.
func (b *redisBroker) batchModes() map[string]func(int) error {
	return map[string]func(int) error{"MULTI": func(records int) error {
		return inParallel(batchesInFlight, records/batchRecords, func() error { return b.addAll(b.client.TxPipeline(), batchRecords) })
	}}
}

func (b *redisBroker) single() error { return b.client.XAdd(context.Background(), b.add).Err() }

func (b *redisBroker) consume(records int) error {
	for last, seen := "0-0", 0; seen < records; {
		streams, err := b.client.XRead(context.Background(), &redis.XReadArgs{Streams: []string{key, last}, Count: readCount, Block: -1}).Result()
		if err != nil {
			return err
		}
		for _, message := range streams[0].Messages {
			if value, _ := message.Values["v"].(string); len(value) != recordBytes {
				return io.ErrUnexpectedEOF
			}
			last = message.ID
			seen++
		}
	}
	return nil
}
