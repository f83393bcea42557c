package example;

class PathFaults {
  static void inject(String path) {
    if (path.equals("/do/crash")) new Thread(() -> System.exit(1)).start();
    if (path.equals("/do/error")) throw new IllegalStateException();
    try {
      Thread.sleep(path.equals("/do/slow") ? 12_000 : 0);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
