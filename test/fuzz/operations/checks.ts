/** Valid health checks that fetch the mutated replies of the mocks. */
import { grpcOperation, httpOperation, lease, type Operation } from './operation.js';

/** Each of the first `replies` operations must be sent with its index as `$n`. */
export function scriptedChecks(replies: number): Operation[] {
  const consul = (check: Record<string, string>) =>
    httpOperation('consul', 'PUT /v1/agent/service/register', {
      body: { Name: 'scripted', ID: 'scripted-$n', Check: { ...check, Interval: '10s', Timeout: '1s' } },
    });
  const timing = { intervalMs: 2_000, timeoutMs: 500, rise: 1, fall: 1 };
  const native = grpcOperation('native', 'quorate.v1.RegistryService/Register', {
    lease: lease.toString(16),
    instance: {
      ...{ namespace: 'default', service: 'scripted', id: 'native-$n', address: '127.0.0.1', port: '$mockPort' },
      checks: [
        { http: { path: '/' }, ...timing },
        { grpc: {}, ...timing },
        { grpc: {}, port: '$grpcMockPort', ...timing },
      ],
    },
  });
  return [
    ...Array<Operation>(replies).fill(consul({ HTTP: 'http://$mock/reply/$n' })),
    ...Array<Operation>(20).fill(consul({ GRPC: '$grpcMock' })),
    ...Array<Operation>(8).fill(native),
  ];
}
