import { expect, test } from 'vitest';
import { nameServerHosts } from '../../../src/protocols/dns/name-servers.js';
import type { MemberInfo } from '../../../src/replica/types.js';

const members = ['n1', 'n2', 'n3'].map(
  (name): MemberInfo => ({ id: 1 as never, name, clientAddress: '', peerAddress: '' }),
);
const others = [
  { name: 'n2', address: { host: '10.0.0.2', port: 53 } },
  { name: 'n3', address: { host: 'n3.internal', port: 53 } },
  { name: 'n4', address: { host: '10.0.0.4', port: 53 } },
];

test('the name servers are this member followed by the other current members', () => {
  const hosts = nameServerHosts({ host: '2001:db8::1', port: 53 }, others, members);
  expect(hosts).toEqual([
    { kind: 'ipv6', text: '2001:db8::1' },
    { kind: 'ipv4', text: '10.0.0.2' },
    { kind: 'name', text: 'n3.internal' },
  ]);
});

test('members on one host are one name server, and localhost becomes an address', () => {
  const same = [{ name: 'n2', address: { host: '127.0.0.1', port: 54 } }];
  expect(nameServerHosts({ host: 'localhost', port: 53 }, same, members)).toEqual([
    { kind: 'ipv4', text: '127.0.0.1' },
  ]);
});
