// Usage: rounds PORT. Runs one round with rueidis for each line of input; see ../other-languages.test.ts.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"slices"

	"github.com/redis/rueidis"
)

func main() {
	client, err := rueidis.NewClient(rueidis.ClientOption{InitAddress: []string{"127.0.0.1:" + os.Args[1]}})
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		value := lines.Text()
		write := client.B().Mset().KeyValue().KeyValue("a", value).KeyValue("b", value).Build()
		if err := client.Do(ctx, write).Error(); err != nil {
			log.Fatal(err)
		}
		found, err := client.Do(ctx, client.B().Mget().Key("a", "b").Build()).AsStrSlice()
		if err != nil || !slices.Equal(found, []string{value, value}) {
			log.Fatal(found, err)
		}
		fmt.Println(value)
	}
}
