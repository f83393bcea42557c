import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.client.Client;
import io.quorate.client.Document;
import io.quorate.client.Instance;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** The tests' gRPC server. ../../calls.ts describes it. The build adds the guide's Counting. */
public final class GrpcServer {
  private static final Map<String, MethodType> METHODS = Map.of("Unary", MethodType.UNARY, "ClientStream",
      MethodType.CLIENT_STREAMING, "ServerStream", MethodType.SERVER_STREAMING, "Bidi", MethodType.BIDI_STREAMING);
  private static final MethodDescriptor.Marshaller<String> EMPTY = new MethodDescriptor.Marshaller<>() {
    public InputStream stream(String message) {
      return InputStream.nullInputStream();
    }

    public String parse(InputStream bytes) {
      return "";
    }
  };

  private static Document<String> document;

  public static void main(String[] args) throws Exception {
    var me = Instance.fromEnv(System.getenv("QUORATE_SERVICE"));
    var client = Client.builder().instance(me).build();
    document = client.watch(System.getenv("DOCUMENT"), text -> text, null);
    var builder = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", me.port()));
    for (String name : System.getenv("SERVICES").split(" ")) {
      var service = ServerServiceDefinition.builder(name);
      METHODS.forEach((method, type) -> service.addMethod(
          MethodDescriptor.newBuilder(EMPTY, EMPTY).setType(type).setFullMethodName(name + "/" + method).build(),
          GrpcServer::start));
      builder.addService(service.build());
    }
    var server = builder.intercept(new Counting(client)).build().start();
    client.register();
    server.awaitTermination();
  }

  /** Callers send one message to every kind of method. */
  private static ServerCall.Listener<String> start(ServerCall<String, String> call, Metadata headers) {
    String plan = Objects.toString(headers.get(Metadata.Key.of("plan", Metadata.ASCII_STRING_MARSHALLER)), "");
    boolean sendsOne = call.getMethodDescriptor().getType().serverSendsOneMessage();
    var handler = ServerCalls.<String, String>asyncBidiStreamingCall(responses -> new StreamObserver<String>() {
      public void onNext(String request) {}

      public void onError(Throwable failure) {}

      public void onCompleted() {
        try {
          handle(plan, sendsOne, responses);
        } catch (IOException | InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }
    });
    return handler.startCall(call, headers);
  }

  private static void handle(String query, boolean sendsOne, StreamObserver<String> responses)
      throws IOException, InterruptedException {
    System.err.println("handling " + query);
    var plan = new HashMap<String, String>();
    for (String pair : query.split("&")) {
      if (!pair.isEmpty()) plan.put(pair.split("=")[0], pair.split("=")[1]);
    }
    String mode = plan.getOrDefault("mode", "");
    if (!sendsOne && plan.containsKey("send")) responses.onNext("");
    if (mode.equals("wait")) return;
    if (mode.equals("throw")) throw new IllegalStateException("the handler failed");
    Thread.sleep(Integer.parseInt(plan.getOrDefault("ms", "0")));
    int code = System.getenv("BACKEND") == null ? Integer.parseInt(plan.getOrDefault("code", "0")) : askBackend();
    if (code != 0) {
      responses.onError(Status.fromCodeValue(code).asException());
      return;
    }
    if (sendsOne && !mode.equals("invalid")) responses.onNext("");
    responses.onCompleted();
  }

  private static int askBackend() throws IOException {
    var url = URI.create(System.getenv("BACKEND") + "/" + document.value() + "/").toURL();
    return Map.of(200, 0, 429, 8).getOrDefault(((HttpURLConnection) url.openConnection()).getResponseCode(), 13);
  }
}
