/** The published types, as a strict project with an old `lib` sees them. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { clientReference } from '../../tools/reference/client.js';
import { UserProject } from '../docs/user-project.js';
import { freePort } from '../support/ports.js';

/** Fails to compile, naming the properties, if an optional property of any argument rejects `undefined`. */
const options = `
import type * as Q from 'quorate';
import type { startCluster } from 'quorate/testing';

type Opaque = Function | Date | Uint8Array | AbortSignal | Q.Log | Q.StandardSchema | Q.RegistryClient | Q.Picked;
type Strict<T, Depth extends unknown[] = []> = Depth['length'] extends 6 ? never
  : T extends Opaque ? never
  : T extends readonly (infer Item)[] ? Strict<Item, [...Depth, 0]>
  : T extends object ? string extends keyof T ? never : { [K in keyof T & string]:
      | ({} extends Pick<T, K> ? ({ [_ in K]: undefined } extends Pick<T, K> ? never : K) : never)
      | \`\${K}.\${Strict<T[K], [...Depth, 0]>}\` }[keyof T & string]
  : never;
type InMethods<T> = T extends unknown ? { [K in keyof T & string]:
  T[K] extends (...args: infer Args) => unknown ? \`\${K}(\${Strict<Required<Args>[number]>})\` : never }[keyof T & string] : never;
type Api =
  | Q.QuorateClient | Q.QuorateClient[keyof Q.QuorateClient]
  | Q.ConfigClient['releases' | 'policies' | 'proposals' | 'schemas']
  | Q.Registration | Q.BulkWriter | Q.ConfigView | Q.ConfigBinding<1> | Omit<Q.ServicePicker, 'fetch'>
  | { connect: typeof Q.connect; startCluster: typeof startCluster }
  | { picker(options: Q.ServicePickerOptions, own: Omit<Q.FetchOptions, keyof RequestInit>): void };
// An instance cannot do without these two.
declare const strict: Exclude<InMethods<Api>, 'update(address)' | 'update(port)'>;
export const none = (): never => strict;

export const control: Strict<{ a: { b?: 1; c?: 1 | undefined }[] }> = 'a.b';
// Results keep their exact types.
export const results = (instance: Q.Instance, rollout: Q.Rollout, service: Q.ServiceInfo): number[] =>
  [instance.weight, rollout.steps.length, service.guard.percent];
`;

const using = `
import { connect, ServicePicker, type StandardSchema } from 'quorate';

const schema: StandardSchema = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } };
const reason = (waiting: Promise<unknown>) => waiting.catch((error) => error.reason);
const instance = { namespace: 'p', service: 's', id: 'i', address: '127.0.0.1', port: 1 };

async function open(client: ReturnType<typeof connect>) {
  await using view = client.config.view({ namespace: 'p' });
  using binding = client.config.bind('p', '', schema);
  await using watch = client.config.watch({ namespace: 'p' });
  await using picker = new ServicePicker(client.registry, { namespace: 'p' });
  await using bulk = client.bulk();
  await using registration = await client.registry.register(instance, { retryInBackground: true, timeoutMs: 0 });
  return { view, binding, watch, picker, bulk, registration };
}

async function main() {
  const log = { debug() {}, info() {}, warn() {}, error() {} };
  await using client = connect({ endpoints: 'ENDPOINT', timeoutMs: 100, log });
  const { view, binding, watch, picker, bulk, registration } = await open(client);
  const waits = [view.ready(), binding.ready(), picker.pick('s'), bulk.put('k', 'v')];
  console.log(...(await Promise.all(waits.map(reason))), (await watch.next()).done, registration.state);
  return client;
}
console.log(await reason((await main()).config.get('p/k')));
`;

/** The `@example`s of the reference, each in a block of its own. */
const examples = [
  ...clientReference().matchAll(/\* @example\n((?: +\* .*\n)+)|^Example:\n\n```typescript\n([^`]+)/gm),
].map(([, member, top]) => `{\n${top ?? member?.replace(/^ +\* /gm, '')}}`);
const examplePrelude = `
import { connect, isUsable, type ConfigBinding, type QuorateClient, ServicePicker, type StandardSchema } from 'quorate';
import { createServer } from 'node:http';
import { Server } from '@grpc/grpc-js';
import { serverInterceptor } from 'quorate/grpc';
declare const quorate: QuorateClient;
declare const service: import('quorate').Service;
declare const app: { close(): Promise<void> };
declare const settings: ConfigBinding<{ limit: number }>;
declare const z: { number(): number; object<Shape>(shape: Shape): StandardSchema<unknown, Shape> };
`;

let project: UserProject;
beforeAll(async () => {
  project = await UserProject.make({
    target: 'ES2022',
    lib: ['ES2020'],
    exactOptionalPropertyTypes: true,
    skipLibCheck: false,
    noErrorTruncation: true,
  });
});
afterAll(() => project?.remove());

test('options accept undefined, the examples compile, and `await using` closes whatever has close()', async () => {
  expect(examples.length).toBeGreaterThanOrEqual(10);
  const programs = {
    options,
    examples: examplePrelude + examples.join('\n'),
    using: using.replace('ENDPOINT', `127.0.0.1:${await freePort()}`),
  };
  await project.compile(new Map(Object.entries(programs)));
  expect(await project.run('using')).toEqual({
    stdout: 'CANCELLED CANCELLED CANCELLED CANCELLED true closed\nCANCELLED\n',
    stderr: '',
  });
});
