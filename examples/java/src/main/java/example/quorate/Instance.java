package example.quorate;

/** One process of a service. */
public record Instance(String id, String address, int port) {}
