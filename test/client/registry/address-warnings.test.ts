import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { AddressWarnings } from '../../../src/client/registry/address-warnings.js';

/** Only IP addresses are looked up here, which takes no I/O. */
async function warningsFor(endpoints: string[], ...addresses: string[]): Promise<string[]> {
  const messages: string[] = [];
  const warnings = new AddressWarnings({ ...silentLog, warn: (_, message) => void messages.push(message) }, endpoints);
  for (const address of addresses) warnings.check({ namespace: 'p', service: 's', id: 'i', address, port: 1 });
  await setImmediate();
  return messages;
}

const remote = ['192.0.2.1:7101', '[fd77::1]:7101'];

test.each(['0.0.0.0', '::', '[::]', '0:0:0:0:0:0:0:0', '::ffff:0.0.0.0'])('%s is a wildcard', async (address) => {
  expect(await warningsFor(['127.0.0.1:7101'], address, address)).toEqual([expect.stringContaining('wildcard')]);
});

test.each(['127.0.0.1', '127.8.9.1', '::1', '[::1]', '::ffff:127.0.0.1', 'LocalHost.', 'web.localhost'])(
  '%s causes one warning, unless an endpoint is local',
  async (address) => {
    expect(await warningsFor(remote, address, '127.0.0.2')).toEqual([expect.stringContaining('on loopback')]);
    for (const local of ['127.0.0.2:1', '[::1]:1', 'localhost:1', '0.0.0.0:1'])
      expect(await warningsFor([...remote, local], address)).toEqual([]);
  },
);

test('other addresses cause no warning', async () => {
  const addresses = ['10.0.0.0', 'fd77::1', '127.example.com', 'notlocalhost', 'localhost.example.com', 'ff'];
  expect(await warningsFor(remote, ...addresses)).toEqual([]);
});
