import { expect, test } from 'vitest';
import type { AllFields } from '../../../src/base/all-fields.js';
import { instanceOf } from '../../../src/client/registry/instance.js';
import { hasData, unchanged, type WantedInstance } from '../../../src/programs/reconcile/instance-reconciler.js';
import { Instance } from '../../../src/wire/proto/gen/quorate.js';

const origin = { kind: 'region', name: 'eu', id: 'a' };
const registered = instanceOf(
  Instance.decode(
    Instance.encode({
      id: 'i',
      address: '10.0.0.1',
      port: 80,
      weight: 100,
      origin,
      protocolFields: { protocol: 'nacos' },
    }),
  ),
);

// The status is set without a new registration.
const changes = {
  address: '10.0.0.2',
  port: 81,
  ports: { metrics: 9090 },
  weight: 5,
  zone: 'eu-1',
  version: 'v2',
  metadata: { lane: 'blue' },
  origin: { ...origin, id: 'b' },
  protocolFields: undefined,
} satisfies AllFields<WantedInstance, 'id' | 'status' | 'reason' | 'isUnconfirmed'>;

test('an instance that has not changed at its source is not registered again', () => {
  expect(hasData(registered, unchanged(registered))).toBe(true);
});

test.each(Object.entries(changes))('hasData notices a change of %s at the source', (field, value) => {
  expect(hasData(registered, { ...unchanged(registered), [field]: value })).toBe(false);
});
