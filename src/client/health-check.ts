/** Health checks as callers write and see them. */
import type {
  HealthCheck as HealthCheckMessage,
  HealthCheckIn as HealthCheckMessageIn,
} from '../wire/proto/gen/quorate.js';
import { wrong } from './checks.js';

interface HealthCheckPace {
  /** The instance's own port unless told. */
  readonly port?: number;
  /** From the begin of one check to the begin of the next, milliseconds: 500 to 3,600,000; 10,000 unless told. */
  readonly intervalMs?: number;
  /** 100 to 60,000 ms; 2,000 unless told. */
  readonly timeoutMs?: number;
  /** Checks in a row that must pass before a failing instance passes; 2 unless told. An unchecked one passes with the first. */
  readonly rise?: number;
  /** Checks in a row that must fail before a passing instance fails; 3 unless told. */
  readonly fall?: number;
}

interface TlsOptions {
  /** Verify the certificate against the CAs that the members trust. Needs `tls`. */
  readonly verifyTls?: boolean;
  /** For SNI and verification; the instance's address by default. Needs `tls`. */
  readonly serverName?: string;
}

interface RequestOptions {
  /** GET by default. */
  readonly method?: string;
  /** Responses show `[hidden]` for each value and for the body, except in the settings of a service that you may manage. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Follow up to 10 redirects. */
  readonly followRedirects?: boolean;
}

/** grpc.health.v1.Health/Check: passes with SERVING. */
export interface GrpcHealthCheck extends HealthCheckPace {
  readonly kind: 'grpc';
  /** The server as a whole unless told. */
  readonly service?: string;
  /** Over TLS. The certificate is not verified unless `verifyTls` is set. */
  readonly tls?: boolean;
}

/** Passes with 200 to 299. */
export interface HttpHealthCheck extends HealthCheckPace {
  readonly kind: 'http';
  /** Path and query; "/" unless told. */
  readonly path?: string;
  /** Over TLS. The certificate is not verified unless `verifyTls` is set. */
  readonly tls?: boolean;
}

/** Passes when a connection can be opened. */
export interface TcpHealthCheck extends HealthCheckPace {
  readonly kind: 'tcp';
}

// The options have types of their own so that a check in a response, which omits those that are not set, remains a
// `Required<HealthCheck>`, as in release 0.2.0.

/** A gRPC check with TLS options. */
export interface GrpcHealthCheckWithOptions extends GrpcHealthCheck, TlsOptions {}

/** An HTTP check with TLS and request options. */
export interface HttpHealthCheckWithOptions extends HttpHealthCheck, TlsOptions, RequestOptions {}

/** What a member of the cluster does, now and then, to see whether an instance works. */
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

/** The check of a request. */
export function healthCheckMessage(check: HealthCheck): HealthCheckMessageIn {
  const { port, intervalMs, timeoutMs, rise, fall } = check;
  const pace = { port, intervalMs, timeoutMs, rise, fall };
  switch (check.kind) {
    case 'grpc':
      return { ...pace, grpc: { service: check.service, tls: check.tls, ...tlsOptions(check) } };
    case 'http': {
      // Passed on as given, so that encoding rejects a Map or Headers object instead of sending no headers.
      const { path, tls, method, headers, body, followRedirects }: HttpHealthCheckWithOptions = check;
      return { ...pace, http: { path, tls, ...tlsOptions(check), method, headers, body, followRedirects } };
    }
    case 'tcp':
      return { ...pace, tcp: {} };
    default:
      throw wrong('kind of a check', 'grpc, http or tcp', (check as { readonly kind?: unknown }).kind);
  }
}

/** The check of an answer; undefined for a kind that this client does not know. */
export function healthCheckOf(message: HealthCheckMessage): ResolvedHealthCheck | undefined {
  const { port, intervalMs, timeoutMs, rise, fall } = message;
  const pace = { port, intervalMs, timeoutMs, rise, fall };
  const { grpc, http } = message;
  if (grpc) return { kind: 'grpc', service: grpc.service, tls: grpc.tls, ...tlsOptions(grpc), ...pace };
  if (http)
    return { kind: 'http', path: http.path, tls: http.tls, ...tlsOptions(http), ...requestOptions(http), ...pace };
  return message.tcp ? { kind: 'tcp', ...pace } : undefined;
}

/** Checks of an answer that this client knows. */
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
