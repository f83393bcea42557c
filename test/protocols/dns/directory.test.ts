/** How DNS names map to services when several services match. */
import { expect, test } from 'vitest';
import type { InstanceIn } from '../../../src/wire/proto/gen/quorate.js';
import { ask, dataOf, removeService, zoneIn, zoneOf } from './zones.js';

const shop = { namespace: 'shop', service: 'web.eu', address: '10.0.0.1' };
const euShop = { namespace: 'eu.shop', service: 'web', address: '10.0.0.2' };
const lowercase = { namespace: 'prod', service: 'web', address: '10.0.0.3' };
const capital = { namespace: 'prod', service: 'Web', address: '10.0.0.4' };
const capitals = { namespace: 'PROD', service: 'web', address: '10.0.0.5' };

/** Resolves a name and asserts that the result does not depend on registration order. */
function resolved(instances: readonly InstanceIn[], name: string): string {
  const answers = [instances, [...instances].reverse()].map((each) => {
    const { rcode, answers: records } = ask(zoneOf(...each), `${name}.quorate`, 'A');
    return dataOf(records).join() || rcode;
  });
  expect(answers[0], name).toBe(answers[1]);
  return answers[0]?.replace('A 10.0.0.', '') ?? '';
}

test('a name that matches one service resolves to it', () => {
  for (const each of [shop, euShop]) expect(resolved([each], 'web.eu.shop.service')).toBe(each.address.at(-1));
  for (const each of [lowercase, capital, capitals])
    expect(resolved([each], 'web.prod.service')).toBe(each.address.at(-1));
});

test('an ambiguous name prefers the shortest namespace, then lowercase', () => {
  expect(resolved([shop, euShop], 'web.eu.shop.service')).toBe('1');
  expect(resolved([lowercase, capital, capitals], 'web.prod.service')).toBe('3');
  expect(resolved([capital, capitals], 'web.prod.service')).toBe('5');
});

test('every service has an unambiguous name', () => {
  const all = [shop, euShop, lowercase, capital, capitals];
  expect(resolved(all, 'web.eu.shop.1')).toBe('1');
  expect(resolved(all, 'Web.EU.shop.2')).toBe('2');
  expect(resolved(all, 'web.prod.1')).toBe('3');
  expect(resolved(all, 'web.prod.1-0')).toBe('3');
  expect(resolved(all, 'web.prod.1-1')).toBe('4');
  expect(resolved(all, 'web.prod.1-5-6-7-8')).toBe('5');
  for (const name of ['web.eu.shop.3', 'web.prod.2', 'web.prod.1-2', 'x.web.prod.1'])
    expect(resolved(all, name)).toBe('NXDOMAIN');
  // An empty non-terminal (RFC 8020).
  expect(resolved(all, 'eu.shop.2')).toBe('NOERROR');
});

test('an ambiguous name moves to another service only after the last instance is gone', () => {
  const known = zoneOf({ ...shop, status: 3 }, euShop);
  const name = 'web.eu.shop.service.quorate';
  expect(ask(known, name, 'A')).toMatchObject({ rcode: 'NOERROR', answers: [] });
  removeService(known, 'shop', 'web.eu');
  expect(dataOf(ask(known, name, 'A').answers)).toEqual(['A 10.0.0.2']);
  removeService(known, 'eu.shop', 'web');
  expect(ask(known, name, 'A')).toMatchObject({ rcode: 'NXDOMAIN' });
  expect(ask(known, 'eu.shop.service.quorate', 'A')).toMatchObject({ rcode: 'NXDOMAIN' });
});

test('a name without a namespace uses the default one, even if that has dots or a case variant', () => {
  const all = [shop, euShop, lowercase, capitals];
  for (const [namespace, addresses] of [
    ['eu.shop', ['A 10.0.0.2']],
    ['shop', []],
    ['prod', ['A 10.0.0.3']],
    ['PROD', ['A 10.0.0.5']],
    ['Prod', ['A 10.0.0.3']],
  ] as const)
    expect(dataOf(ask(zoneIn(namespace, all), 'web.service.quorate', 'A').answers), namespace).toEqual(addresses);
});
