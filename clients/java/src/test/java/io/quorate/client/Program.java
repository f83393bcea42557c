package io.quorate.client;

/** A program for the tests that need a JVM of their own. It ends in the way that its argument names. */
final class Program {
  public static void main(String[] args) throws Exception {
    var client = Client.builder().build();
    System.out.println(client.watch("demo/app", text -> text, null).value());
    switch (args[0]) {
      case "exit" -> System.exit(1);
      case "abort" -> client.abort(new IllegalStateException("secret"));
      case "close and exit" -> {
        client.close();
        System.exit(0);
      }
      case "signal" -> Thread.sleep(60_000);
      default -> { }
    }
  }
}
