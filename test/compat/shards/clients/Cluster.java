import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisCluster;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.JedisShardedPubSub;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.util.JedisClusterCRC16;

/** Jedis in cluster mode: see ../clients.test.ts. */
public class Cluster {
  static final String LIBRARY =
      "#!lua name=java\nredis.register_function('java_get', function(keys) return redis.call('GET', keys[1]) end)";

  static void check(Object actual, Object expected) {
    if (!actual.equals(expected)) throw new AssertionError("got " + actual + ", expected " + expected);
  }

  public static void main(String[] arguments) {
    var seed = new HostAndPort("127.0.0.1", Integer.parseInt(System.getenv("PORT")));
    var config = DefaultJedisClientConfig.builder().password(System.getenv("PASSWORD")).timeoutMillis(15_000).build();
    var keys = IntStream.range(0, 40).mapToObj(index -> "java:" + index).toList();
    try (var client = new JedisCluster(Set.of(seed), config)) {
      client.mset("{java}a", "1", "{java}b", "2");
      check(client.mget("{java}a", "{java}b"), List.of("1", "2"));
      // JedisCluster has transactions only on the connection of a slot, and its pipelines do not follow MOVED.
      try (var connection = client.getConnectionFromSlot(JedisClusterCRC16.getSlot("java"))) {
        var transaction = new Transaction(connection);
        transaction.incr("{java}a");
        transaction.incr("{java}b");
        check(transaction.exec(), List.of(2L, 3L));
      }
      try (var pipeline = client.pipelined()) {
        var replies = keys.stream().map(key -> pipeline.set(key, "0")).toList();
        pipeline.sync();
        for (var reply : replies) check(reply.get(), "OK");
      }
      check(client.scanIteration(100, "java:*").collect(new HashSet<>()), new HashSet<>(keys));
      client.functionLoadReplace(LIBRARY);
      for (var key : keys) check(client.fcall("java_get", List.of(key), List.of()), "0");

      for (var address : client.getClusterNodes().keySet()) {
        try (var node = new Jedis(HostAndPort.from(address), config)) {
          node.subscribe(new JedisPubSub() {
            @Override public void onSubscribe(String channel, int count) { client.publish(channel, address); }
            @Override public void onMessage(String channel, String message) { check(message, address); unsubscribe(); }
          }, "java");
        }
      }
      client.ssubscribe(new JedisShardedPubSub() {
        @Override public void onSSubscribe(String channel, int count) { client.spublish(channel, "sharded"); }
        @Override public void onSMessage(String channel, String message) { check(message, "sharded"); sunsubscribe(); }
      }, "java");

      for (long count = 0; !client.exists("stop"); count += 2) {
        for (var key : keys) {
          check(client.incr(key), count + 1);
          check(client.eval("return redis.call('INCR', KEYS[1])", 1, key), count + 2);
        }
        client.hincrBy("rounds", "jedis", 1);
      }
    }
  }
}
