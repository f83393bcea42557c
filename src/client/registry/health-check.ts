/** Health check types, and their conversion to and from protobuf. */
import type {
  HealthCheck as HealthCheckMessage,
  HealthCheckIn as HealthCheckMessageIn,
} from '../../wire/proto/gen/quorate.js';
import { invalidArgument } from '../checks.js';

/** The settings that all kinds of health checks share. */
interface HealthCheckPace {
  /** The port to check. Defaults to the instance's port. */
  readonly port?: number;
  /** The time between the starts of two checks, from 500 to 3,600,000 ms. Default: 10,000. */
  readonly intervalMs?: number;
  /** The timeout of one check, from 100 to 60,000 ms. Default: 2,000. */
  readonly timeoutMs?: number;
  /**
   * The number of consecutive successes after which a failing instance passes. An unchecked instance passes after one.
   * Default: 2.
   */
  readonly rise?: number;
  /** The number of consecutive failures after which a passing instance fails. Default: 3. */
  readonly fall?: number;
}

/** The TLS options of gRPC and HTTP health checks. */
interface TlsOptions {
  /** Verifies the certificate against the CAs that the members trust. Requires `tls`. */
  readonly verifyTls?: boolean;
  /** The host name for SNI and certificate verification. Defaults to the instance's address. Requires `tls`. */
  readonly serverName?: string;
}

/** The request options of an HTTP health check. */
interface RequestOptions {
  /** The HTTP method. Default: GET. */
  readonly method?: string;
  /**
   * The request headers. Responses show `[hidden]` for each value and for the body, except in the settings of a service
   * that you may manage.
   */
  readonly headers?: Readonly<Record<string, string>>;
  /** The request body. */
  readonly body?: string;
  /** Follows up to 10 redirects. */
  readonly followRedirects?: boolean;
}

/** Calls grpc.health.v1.Health/Check and passes if the status is SERVING. */
export interface GrpcHealthCheck extends HealthCheckPace {
  readonly kind: 'grpc';
  /** The gRPC service to check. By default, the whole server is checked. */
  readonly service?: string;
  /** Connects with TLS. The certificate is not verified unless `verifyTls` is set. */
  readonly tls?: boolean;
}

/** Sends an HTTP request and passes on a 2xx status. */
export interface HttpHealthCheck extends HealthCheckPace {
  readonly kind: 'http';
  /** The path and query string. Default: "/". */
  readonly path?: string;
  /** Connects with TLS. The certificate is not verified unless `verifyTls` is set. */
  readonly tls?: boolean;
}

/** Passes if a TCP connection can be opened. */
export interface TcpHealthCheck extends HealthCheckPace {
  readonly kind: 'tcp';
}

// The options are in separate types, because responses omit unset options, and a check in a response must
// remain assignable to `Required<HealthCheck>`.

/** A gRPC check with TLS options. */
export interface GrpcHealthCheckWithOptions extends GrpcHealthCheck, TlsOptions {}

/** An HTTP check with TLS and request options. */
export interface HttpHealthCheckWithOptions extends HttpHealthCheck, TlsOptions, RequestOptions {}

/** A health check that a cluster member runs periodically against an instance. */
export type HealthCheck =
  | GrpcHealthCheck
  | GrpcHealthCheckWithOptions
  | HttpHealthCheck
  | HttpHealthCheckWithOptions
  | TcpHealthCheck;

/** A check in a response: defaults are filled in, except for TLS and request options that are not set. */
export type ResolvedHealthCheck =
  | (Required<GrpcHealthCheck> & TlsOptions)
  | (Required<HttpHealthCheck> & TlsOptions & RequestOptions)
  | Required<TcpHealthCheck>;

/** Converts a health check to its protobuf message. */
export function healthCheckMessage(check: HealthCheck): HealthCheckMessageIn {
  const { port, intervalMs, timeoutMs, rise, fall } = check;
  const timing = { port, intervalMs, timeoutMs, rise, fall };
  switch (check.kind) {
    case 'grpc':
      return { ...timing, grpc: { service: check.service, tls: check.tls, ...tlsOptions(check) } };
    case 'http': {
      // Pass `headers` on unchanged, so that encoding rejects a Map or Headers object instead of sending no headers.
      const { path, tls, method, headers, body, followRedirects }: HttpHealthCheckWithOptions = check;
      return { ...timing, http: { path, tls, ...tlsOptions(check), method, headers, body, followRedirects } };
    }
    case 'tcp':
      return { ...timing, tcp: {} };
    default:
      throw invalidArgument(
        'the kind of a health check',
        'grpc, http or tcp',
        (check as { readonly kind?: unknown }).kind,
      );
  }
}

/** Converts a health check from protobuf. Returns undefined for a kind that this client does not know. */
export function healthCheckOf(message: HealthCheckMessage): ResolvedHealthCheck | undefined {
  const { port, intervalMs, timeoutMs, rise, fall } = message;
  const timing = { port, intervalMs, timeoutMs, rise, fall };
  const { grpc, http } = message;
  if (grpc) return { kind: 'grpc', service: grpc.service, tls: grpc.tls, ...tlsOptions(grpc), ...timing };
  if (http)
    return { kind: 'http', path: http.path, tls: http.tls, ...tlsOptions(http), ...requestOptions(http), ...timing };
  return message.tcp ? { kind: 'tcp', ...timing } : undefined;
}

/** Converts health checks from protobuf, skipping unknown kinds. */
export function healthChecksOf(messages: readonly HealthCheckMessage[]): ResolvedHealthCheck[] {
  return messages.map(healthCheckOf).filter((check) => check !== undefined);
}

function tlsOptions({ verifyTls, serverName }: TlsOptions & { readonly tls?: boolean }): TlsOptions {
  return { ...(verifyTls && { verifyTls }), ...(serverName && { serverName }) };
}

function requestOptions({ method, headers = {}, body, followRedirects }: RequestOptions): RequestOptions {
  return {
    ...(method && { method }),
    ...(Object.keys(headers).length > 0 && { headers }),
    ...(body && { body }),
    ...(followRedirects && { followRedirects }),
  };
}
