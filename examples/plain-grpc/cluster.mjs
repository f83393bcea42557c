/** Connects to the members, and fails over from one to the next. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { credentials, loadPackageDefinition, Metadata, status } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

const definition = loadSync(['quorate/v1/config.proto', 'quorate/v1/registry.proto', 'google/rpc/status.proto'], {
  includeDirs: [fileURLToPath(new URL('../../proto', import.meta.url))],
  longs: String, // 64-bit integers may not fit in a JavaScript number.
  enums: String,
  defaults: true,
});
const { quorate, google } = loadPackageDefinition(definition);
const { ConfigService, RegistryService } = quorate.v1;

export const requestTimeoutMs = 2_000;
const firstBackoffMs = 100;
const maxBackoffMs = 1_000;
const channelOptions = {
  'grpc.max_reconnect_backoff_ms': maxBackoffMs,
  'grpc.keepalive_time_ms': 30_000,
  // If a DNS name has an address for each member, a retry goes to the next one.
  'grpc.service_config': JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }),
  'grpc.enable_http_proxy': 0, // By default, gRPC connects through the shell's http_proxy.
};

/** Returns the error's detail of type `google.rpc.ErrorInfo` or `google.rpc.RetryInfo`, if it has one. */
function detailOf(error, type) {
  const [bytes] = error.metadata?.get('grpc-status-details-bin') ?? [];
  const { details = [] } = bytes ? google.rpc.Status.deserialize(bytes) : {};
  const detail = details.find((each) => each.type_url === `type.googleapis.com/google.rpc.${type}`);
  return detail && google.rpc[type].deserialize(detail.value);
}

function isMemberFailure(error) {
  if (error.code === status.UNAVAILABLE || error.code === status.DEADLINE_EXCEEDED) return true;
  // A broken connection can have these codes too, but never has a reason.
  return [status.CANCELLED, status.INTERNAL, status.UNKNOWN].includes(error.code) && !detailOf(error, 'ErrorInfo');
}

/** Returns the minimum delay before a retry, or undefined if the error must not be retried. */
function retryDelayMsOf(error) {
  const delay = detailOf(error, 'RetryInfo')?.retryDelay;
  if (delay) return Number(delay.seconds) * 1_000 + delay.nanos / 1e6;
  return isMemberFailure(error) || detailOf(error, 'ErrorInfo')?.reason === 'OVERLOADED' ? 0 : undefined;
}

export class Cluster {
  /** Sent with every request. */
  metadata = new Metadata();
  /** The first member is the one in use. Any will do, because followers forward writes to the leader. */
  #members;

  constructor({ endpoints, token, ca }) {
    if (token) this.metadata.set('authorization', `Bearer ${token}`);
    const security = ca ? credentials.createSsl(ca) : credentials.createInsecure();
    this.#members = endpoints.map((address) => ({
      address,
      config: new ConfigService(address, security, channelOptions),
      registry: new RegistryService(address, security, channelOptions),
    }));
  }

  /** Runs `attempt` on one member after another, until it succeeds or fails with an error that no retry can fix. */
  async withFailover(attempt) {
    for (let backoffMs = firstBackoffMs; ; backoffMs = Math.min(2 * backoffMs, maxBackoffMs)) {
      const [member] = this.#members;
      const startedAt = performance.now();
      try {
        return await attempt(member);
      } catch (error) {
        const delayMs = retryDelayMsOf(error);
        if (delayMs === undefined) throw error;
        if (!isMemberFailure(error)) console.error(`${error.details}; retrying`);
        // A crash fails several streams at once. Only the first of them switches members.
        else if (member === this.#members[0]) {
          this.#members.push(this.#members.shift());
          console.error(`${member.address} failed (${status[error.code]}); trying ${this.#members[0].address}`);
        }
        if (performance.now() - startedAt > maxBackoffMs) backoffMs = firstBackoffMs;
        await sleep(delayMs + Math.random() * backoffMs);
      }
    }
  }

  /** A write that failed may have been applied. Its retries carry the same request ID, so it is applied only once. */
  write(service, method, fields) {
    const request = { ...fields, requestId: crypto.randomUUID() };
    return this.withFailover(
      (member) =>
        new Promise((resolve, reject) => {
          const done = (error, response) => (error ? reject(error) : resolve(response));
          member[service][method](request, this.metadata, { deadline: Date.now() + requestTimeoutMs }, done);
        }),
    );
  }
}

/** Yields a stream's messages, and fails if the next one is late: a frozen member does not close its connections. */
export async function* messagesOf(stream, timeoutMs) {
  const startTimer = () => setTimeout(() => stream.destroy(unavailable('the member does not respond')), timeoutMs);
  let timer = startTimer();
  try {
    for await (const message of stream) {
      clearTimeout(timer);
      yield message;
      timer = startTimer();
    }
    throw unavailable('the member ended the stream');
  } finally {
    clearTimeout(timer);
    // Canceling emits one more error.
    stream.on('error', () => {}).cancel();
  }
}

export function unavailable(message) {
  return Object.assign(new Error(message), { code: status.UNAVAILABLE });
}
