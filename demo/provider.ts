/**
 * A provider of the compute service: a plain gRPC server with the standard health service. `quorate run` registers it,
 * so it uses the Quorate client only to read its limits.
 *
 *   quorate run --service demo/compute --port auto --check grpc -- npx tsx demo/provider.ts
 */
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData, status } from '@grpc/grpc-js';
import { HealthImplementation } from 'grpc-health-check';
import { connect } from 'quorate';
import { compute, type Result, type Task } from './compute.js';
import { property, schema } from './schema.js';

const {
  PORT = '5000',
  QUORATE_ENDPOINTS = '127.0.0.1:7101',
  QUORATE_INSTANCE = `compute/${process.pid}`,
} = process.env;
const provider = QUORATE_INSTANCE.split('/').at(-1) ?? '';

const operations: Readonly<Record<string, (x: number, y: number) => number>> = {
  multiply: (x, y) => x * y,
  add: (x, y) => x + y,
};

const quorate = connect({ endpoints: QUORATE_ENDPOINTS });
const limits = quorate.config.bind(
  'demo',
  { key: 'compute/limits.json' },
  schema('{ "largest": a number }', (value = { largest: 1_000 }) => {
    const largest = property(value, 'largest');
    return typeof largest === 'number' ? { largest } : undefined;
  }),
);
await limits.ready();
const takes = (x: number, y: number) => Math.max(x, y) <= limits.current.largest;
const selfTest = () => (takes(1, 1) ? 'SERVING' : 'NOT_SERVING');

const server = new Server();
server.addService(compute.service, {
  Calculate({ request: { x, y, operation }, metadata }: ServerUnaryCall<Task, Result>, done: sendUnaryData<Result>) {
    const calculate = operations[operation];
    // grpc-js sends the number of earlier attempts with each retry.
    const [before = '0'] = metadata.get('grpc-previous-rpc-attempts');
    if (!takes(x, y)) done({ code: status.UNAVAILABLE, details: 'too large for this provider' });
    else if (calculate) done(null, { result: calculate(x, y), provider, attempt: Number(before) + 1 });
    else done({ code: status.INVALID_ARGUMENT, details: `unknown operation ${operation}` });
  },
});
const health = new HealthImplementation({ '': selfTest() });
limits.onChange(() => health.setStatus('', selfTest()));
health.addToServer(server);
server.bindAsync(`127.0.0.1:${PORT}`, ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
  console.log(`${provider} is process ${process.pid}`);
});

// `quorate run` has drained the instance by now, so only in-flight calls remain to be finished.
process.once('SIGTERM', () => server.tryShutdown(() => void quorate.close()));
