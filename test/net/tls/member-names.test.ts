import { expect, test } from 'vitest';
import { MemberNames } from '../../../src/net/tls/member-names.js';

const ours = new MemberNames('shop');

test.each([
  ['URI:spiffe://shop/member/n1', ['n1']],
  ['DNS:localhost, URI:spiffe://shop/member/n1, IP Address:127.0.0.1', ['n1']],
  ['URI:spiffe://shop/client/n1', []],
  ['URI:spiffe://other/member/n1', []],
  ['URI:spiffe://shop/member/n1/more', []],
  ['DNS:spiffe://shop/member/n1', []],
  // Node.js quotes any value that could be mistaken for several names.
  ['URI:"https://a/, URI:spiffe://shop/member/n1, x"', []],
  ['DNS:"a\\", URI:spiffe://shop/member/n1"', []],
  [undefined, []],
])('%s identifies the members %j', (altNames, members) => {
  expect(ours.in(altNames)).toEqual(members);
});

test('a DNS name may identify a member', () => {
  const names = new MemberNames('shop', '{member}.quorate.svc');
  expect(names.in('DNS:n1.quorate.svc, DNS:localhost')).toEqual(['n1']);
  expect(names.in('DNS:*.quorate.svc')).toEqual([]);
  expect(names.in('URI:spiffe://shop/member/n1')).toEqual([]);
  expect(names.expected('n1')).toBe('DNS n1.quorate.svc');
});
