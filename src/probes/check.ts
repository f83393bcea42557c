/** The definition of an instance's health check, with defaults applied. */

import { formatAddress, withoutBrackets } from '../base/settings/address.js';
import type { CheckRecord } from '../core/model/agent-record.js';
import { checkDefaults } from '../core/model/health-check.js';
import type { HealthCheck, Instance } from '../wire/proto/gen/quorate.js';
import type { HttpRequest } from './http-request.js';
import { isThisHost } from './this-host.js';
import type { Thresholds } from './threshold-counter.js';

export interface Timing extends Thresholds {
  /** Time from the start of one probe to the start of the next. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

interface Target extends Timing {
  readonly host: string;
  readonly port: number;
  /** The address to substitute for `localhost` and its equivalents. Defaults to this member's host. */
  readonly thisHost?: string;
  readonly tls?: boolean;
  /** Verifies the certificate against the CAs that Node trusts. */
  readonly verifyTls?: boolean;
  /** The name for SNI and certificate verification. Defaults to the host. */
  readonly serverName?: string;
  /** The target's name in the check output. */
  readonly label?: string;
}

interface HttpOptions extends HttpRequest {
  readonly followRedirects?: boolean;
  /** A status code that counts as a warning instead of a failure. */
  readonly warningStatus?: number;
  /** If true, the result includes the status line and the start of the body. */
  readonly keepsResponse?: boolean;
}

/** A check that connects to its target. */
export type Check = Target &
  (
    | {
        readonly kind: 'grpc';
        /** The service to check, or '' for the server as a whole. */
        readonly service: string;
        /** If true, each probe opens a new connection instead of reusing one. */
        readonly reconnects?: boolean;
      }
    | ({ readonly kind: 'http' } & HttpOptions)
    | { readonly kind: 'tcp' }
    | { readonly kind: 'udp' }
    | { readonly kind: 'h2ping' }
  );

export interface AliasCheck extends Timing {
  readonly kind: 'alias';
  /** Returns the target's checks. If they are confidential, only their status is mirrored. */
  readonly read: () =>
    | { readonly checks: readonly Pick<CheckRecord, 'name' | 'status' | 'output'>[]; readonly isConfidential: boolean }
    | { readonly missing: string };
}

/** A check that runs a program. Only an agent can open its probe. */
export interface ScriptCheck extends Timing {
  readonly kind: 'script';
  readonly args: readonly string[];
}

/** An invalid check always fails. */
export type AnyCheck =
  | Check
  | AliasCheck
  | ScriptCheck
  | (Timing & { readonly kind: 'invalid'; readonly reason: string });

export function checksOf(instance: Instance, checks: readonly HealthCheck[]): readonly Check[] {
  return checks.map((check) => checkOf(instance, check));
}

function checkOf({ address, port }: Instance, check: HealthCheck): Check {
  // Spring Cloud Alibaba registers IPv6 addresses in brackets.
  const host = withoutBrackets(address);
  const timing: Target = {
    host,
    port: check.port || port,
    intervalMs: check.intervalMs || checkDefaults.intervalMs,
    timeoutMs: check.timeoutMs || checkDefaults.timeoutMs,
    rise: check.rise || checkDefaults.rise,
    fall: check.fall || checkDefaults.fall,
  };
  const { grpc, http } = check;
  // A decoded message inherits its default values, and a spread omits those.
  if (grpc) return { ...timing, ...grpc, service: grpc.service, kind: 'grpc' };
  if (http) return { ...timing, ...httpOptionsOf(host, http), kind: 'http' };
  return { ...timing, kind: 'tcp' };
}

/** Returns the options of a native HTTP check for the instance at this address. */
export function httpOptionsOf(address: string, http: Partial<NonNullable<HealthCheck['http']>>) {
  const { path, tls, method, headers = {}, body, followRedirects, verifyTls, serverName } = http;
  return {
    path: path || checkDefaults.path,
    tls,
    method: method || undefined,
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value]])),
    body,
    followRedirects,
    verifyTls,
    serverName,
    // A redirect to localhost means the instance's host.
    thisHost: isThisHost(address) ? undefined : address,
  };
}

/** Returns a description such as "http check of /ready on port 8080". */
export function describeCheck(check: Check): string {
  const of = check.kind === 'http' ? check.path : check.kind === 'grpc' ? check.service : '';
  return `${check.kind} check${of === '' ? '' : ` of ${of}`} on port ${check.port}`;
}

/** Returns the probe target as "host:port". */
export function checkedAddress({ host, port }: Check): string {
  return formatAddress({ host, port });
}
