package example;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Faults {
  @GetMapping("/do/crash")
  void crash() {
    new Thread(() -> System.exit(1)).start();
  }

  @GetMapping("/do/error")
  void error() {
    throw new IllegalStateException();
  }

  @GetMapping("/do/slow")
  void slow() throws InterruptedException {
    Thread.sleep(12_000);
  }
}
