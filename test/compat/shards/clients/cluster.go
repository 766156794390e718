// go-redis in cluster mode: see ../clients.test.ts.
package main

import (
	"context"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

const library = "#!lua name=go\nredis.register_function('go_get', function(keys) return redis.call('GET', keys[1]) end)"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(actual any, expected any) {
	if fmt.Sprint(actual) != fmt.Sprint(expected) {
		panic(fmt.Sprintf("got %v, expected %v", actual, expected))
	}
}

func main() {
	ctx := context.Background()
	client := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs:       []string{"127.0.0.1:" + os.Getenv("PORT")},
		Password:    os.Getenv("PASSWORD"),
		ReadTimeout: 15 * time.Second,
	})
	keys := make([]string, 40)
	for index := range keys {
		keys[index] = fmt.Sprint("go:", index)
		must(client.Set(ctx, keys[index], 0, 0).Result())
	}
	must(client.MSet(ctx, "{go}a", 1, "{go}b", 2).Result())
	check(must(client.MGet(ctx, "{go}a", "{go}b").Result()), []int{1, 2})
	must(client.FunctionLoad(ctx, library).Result())
	for _, key := range keys {
		check(must(client.FCall(ctx, "go_get", []string{key}).Result()), 0)
	}

	var scanned atomic.Int64
	check(client.ForEachMaster(ctx, func(ctx context.Context, master *redis.Client) error {
		iterator := master.Scan(ctx, 0, "go:*", 0).Iterator()
		for iterator.Next(ctx) {
			scanned.Add(1)
		}
		channel := "go " + master.Options().Addr
		subscriber := master.Subscribe(ctx, channel)
		defer subscriber.Close()
		must(subscriber.Receive(ctx))
		must(client.Publish(ctx, channel, "to all").Result())
		check(must(subscriber.ReceiveMessage(ctx)).Payload, "to all")
		return iterator.Err()
	}), nil)
	check(scanned.Load(), len(keys))
	subscriber := client.SSubscribe(ctx, "go")
	must(subscriber.Receive(ctx))
	must(client.SPublish(ctx, "go", "sharded").Result())
	check(must(subscriber.ReceiveMessage(ctx)).Payload, "sharded")
	subscriber.Close()

	increment := redis.NewScript("return redis.call('INCRBY', KEYS[1], 1)")
	for count := 0; must(client.Exists(ctx, "stop").Result()) == 0; count += 4 {
		for _, key := range keys {
			check(must(client.Incr(ctx, key).Result()), count+1)
			check(must(increment.Run(ctx, client, []string{key}).Result()), count+2)
			transaction := client.TxPipeline()
			transaction.Incr(ctx, key)
			value := transaction.Get(ctx, key)
			must(transaction.Exec(ctx))
			check(value.Val(), count+3)
		}
		pipeline := client.Pipeline()
		for _, key := range keys {
			pipeline.Incr(ctx, key)
		}
		for _, reply := range must(pipeline.Exec(ctx)) {
			check(reply.(*redis.IntCmd).Val(), count+4)
		}
		must(client.HIncrBy(ctx, "rounds", "go-redis", 1).Result())
	}
}
