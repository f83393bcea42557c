import { expect, test } from 'vitest';
import { withListenHost } from '../../../src/member/settings/listening.js';
import { parseSettings } from '../../../src/member/settings/settings.js';
import { startsClosed } from '../../../src/member/settings/starts-closed.js';

function closes(member: object, rest: object = {}, listen?: string): boolean {
  const members = [
    { name: 'n1', client: 'localhost:7101', peer: '[::1]:7201' },
    { name: 'n2', client: '127.0.0.2:7101', peer: '127.0.0.2:7201', ...member },
  ];
  const text = JSON.stringify({ cluster: 'shop', members, tls: {}, ...rest });
  return startsClosed(withListenHost(listen, parseSettings(text, 'cluster.yml')));
}

test.each(['client', 'peer', 'dns', 'zookeeper', 'nacos', 'xds'])('a %s address beyond loopback closes', (port) => {
  expect(closes({ [port]: '10.0.0.2:7000' })).toBe(true);
  expect(closes({ [port]: 'n2.internal:7000' })).toBe(true);
});

test('--listen counts, and the probe port does not', () => {
  expect(closes({})).toBe(false);
  expect(closes({ probes: '10.0.0.2:7000' })).toBe(false);
  expect([closes({}, {}, '0.0.0.0'), closes({}, {}, '::'), closes({}, {}, '127.0.0.1')]).toEqual([true, true, false]);
});

test.each([
  [{ auth: 'off' }, false],
  [{ auth: false }, false],
  [{ insecure: true }, false],
  [{ tls: { clients: 'required' } }, false],
  [{ tls: { clients: 'optional' } }, true],
  [{ auth: 'auto' }, true],
])('with %j: %s', (rest, expected) => {
  expect(closes({ client: '10.0.0.2:7101' }, rest)).toBe(expected);
});

test('auth: off does not allow plain text beyond loopback', () => {
  expect(() => closes({ client: '10.0.0.2:7101' }, { auth: 'off', tls: undefined })).toThrow('TLS is not configured');
});
