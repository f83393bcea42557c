package verify;

public interface Greeter {
  String greet(String name);
}
