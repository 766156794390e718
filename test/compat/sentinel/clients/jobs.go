// Submits jobs with go-redis: see ../other-languages.test.ts.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func main() {
	sentinels := strings.Split(os.Getenv("SENTINELS"), ",")
	client := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "mymaster", SentinelAddrs: sentinels})
	for job := 0; job < 10000; job++ {
		if err := client.RPush(context.Background(), "go-redis", job).Err(); err != nil {
			fmt.Fprintln(os.Stderr, err)
		} else {
			fmt.Printf("acknowledged %d\ncompleted\n", job)
		}
		time.Sleep(20 * time.Millisecond)
	}
}
