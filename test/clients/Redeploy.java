import java.io.File;
import java.lang.ref.WeakReference;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;

/** Uses the client in three class loaders in turn, as a container does, and prints how many of them stay in memory. */
public class Redeploy {
  public static void main(String[] arguments) throws Exception {
    var urls = new ArrayList<URL>();
    for (String entry : arguments[0].split(File.pathSeparator)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    var loaders = new ArrayList<WeakReference<ClassLoader>>();
    for (int round = 0; round < 3; round++) {
      loaders.add(deploy(urls.toArray(URL[]::new), arguments[1]));
    }
    long end = System.nanoTime() + 10_000_000_000L;
    while (!loaders.isEmpty() && System.nanoTime() < end) {
      Thread.sleep(200);
      System.gc();
      loaders.removeIf(loader -> loader.get() == null);
    }
    System.out.println("held: " + loaders.size());
  }

  private static WeakReference<ClassLoader> deploy(URL[] urls, String endpoints) throws Exception {
    try (var loader = new URLClassLoader(urls, ClassLoader.getPlatformClassLoader())) {
      var type = loader.loadClass("io.quorate.client.Client");
      var parserType = loader.loadClass("io.quorate.client.Document$Parser");
      var constructor = type.getConstructor(loader.loadClass("io.quorate.client.Instance"), Map.class);
      var parser = Proxy.newProxyInstance(loader, new Class<?>[] {parserType}, (self, method, values) -> values[0]);
      try (var client = (AutoCloseable) constructor.newInstance(null, Map.of("QUORATE_ENDPOINTS", endpoints))) {
        type.getMethod("watch", String.class, parserType, Path.class).invoke(client, "prod/app.txt", parser, null);
      }
      return new WeakReference<>(loader);
    }
  }
}
