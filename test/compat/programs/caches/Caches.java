import io.quorate.client.Client;
import java.io.File;
import java.nio.file.Path;
import java.util.List;

/** Reads a document and a service through cache files. See groups/data/caches.ts. */
public final class Caches {
  static boolean hasJson(File file) {
    var children = file.listFiles();
    return children == null ? file.getName().endsWith(".json") : List.of(children).stream().anyMatch(Caches::hasJson);
  }

  public static void main(String[] args) throws Exception {
    try (var client = Client.builder().cacheDir(Path.of("services")).build()) {
      var web = client.service("cached/web");
      Integer limit = client.watch("cached/limit", Integer::valueOf, Path.of("limit")).value();
      var read = web.call(to -> List.of(limit, to.id(), to.address(), to.port(), to.zone()));
      if (!read.equals(List.of(42, "w1", "127.0.0.8", 80, "eu-2"))) throw new AssertionError("read " + read);
      long deadline = System.currentTimeMillis() + 60_000;
      while (!new File("limit").exists() || !hasJson(new File("services"))) {
        if (System.currentTimeMillis() > deadline) throw new AssertionError("no cache files");
        Thread.sleep(20);
      }
    }
  }
}
