import java.util.LinkedHashSet;
import java.util.List;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.exceptions.JedisException;

/** Submits jobs with Jedis: see ../other-languages.test.ts. */
public class Jobs {
  public static void main(String[] arguments) throws InterruptedException {
    var sentinels = new LinkedHashSet<>(List.of(System.getenv("SENTINELS").split(",")));
    try (var pool = new JedisSentinelPool("mymaster", sentinels)) {
      for (int job = 0; job < 10_000; job++) {
        try (var jedis = pool.getResource()) {
          jedis.rpush("jedis", String.valueOf(job));
          System.out.println("acknowledged " + job + "\ncompleted");
        } catch (JedisException error) {
          System.err.println(error);
        }
        Thread.sleep(20);
      }
    }
  }
}
