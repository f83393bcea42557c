/** Which service answers to a name. */
import { expect, test } from 'vitest';
import type { InstanceIn } from '../../../src/wire/proto/gen/quorate.js';
import { ask, dataOf, knowledgeIn, knowledgeOf } from './knowledge.js';

const shop = { namespace: 'shop', service: 'web.eu', address: '10.0.0.1' };
const euShop = { namespace: 'eu.shop', service: 'web', address: '10.0.0.2' };
const small = { namespace: 'prod', service: 'web', address: '10.0.0.3' };
const capital = { namespace: 'prod', service: 'Web', address: '10.0.0.4' };
const capitals = { namespace: 'PROD', service: 'web', address: '10.0.0.5' };

/** The addresses of a name, in whatever order the instances came. */
function told(instances: readonly InstanceIn[], name: string): string {
  const answers = [instances, [...instances].reverse()].map((each) => {
    const { rcode, answers: records } = ask(knowledgeOf(...each), `${name}.quorate`, 'A');
    return dataOf(records).join() || rcode;
  });
  expect(answers[0], name).toBe(answers[1]);
  return answers[0]?.replace('A 10.0.0.', '') ?? '';
}

test('a name that fits one service answers with it', () => {
  for (const each of [shop, euShop]) expect(told([each], 'web.eu.shop.service')).toBe(each.address.at(-1));
  for (const each of [small, capital, capitals]) expect(told([each], 'web.prod.service')).toBe(each.address.at(-1));
});

test('of several the one with the shortest namespace answers, then the one with small letters', () => {
  expect(told([shop, euShop], 'web.eu.shop.service')).toBe('1');
  expect(told([small, capital, capitals], 'web.prod.service')).toBe('3');
  expect(told([capital, capitals], 'web.prod.service')).toBe('5');
});

test('each of them has a name of its own', () => {
  const all = [shop, euShop, small, capital, capitals];
  expect(told(all, 'web.eu.shop.1')).toBe('1');
  expect(told(all, 'Web.EU.shop.2')).toBe('2');
  expect(told(all, 'web.prod.1')).toBe('3');
  expect(told(all, 'web.prod.1-0')).toBe('3');
  expect(told(all, 'web.prod.1-1')).toBe('4');
  expect(told(all, 'web.prod.1-5-6-7-8')).toBe('5');
  for (const name of ['web.eu.shop.3', 'web.prod.2', 'web.prod.1-2', 'x.web.prod.1'])
    expect(told(all, name)).toBe('NXDOMAIN');
  // Others end with it (RFC 8020).
  expect(told(all, 'eu.shop.2')).toBe('NOERROR');
});

test('who answers changes when the last instance of a service has gone, and not before', () => {
  const known = knowledgeOf({ ...shop, status: 3 }, euShop);
  const name = 'web.eu.shop.service.quorate';
  expect(ask(known, name, 'A')).toMatchObject({ rcode: 'NOERROR', answers: [] });
  known.directory?.delete('shop', 'web.eu', 'key 0' as never);
  expect(dataOf(ask(known, name, 'A').answers)).toEqual(['A 10.0.0.2']);
  known.directory?.delete('eu.shop', 'web', 'key 1' as never);
  expect(ask(known, name, 'A')).toMatchObject({ rcode: 'NXDOMAIN' });
  expect(ask(known, 'eu.shop.service.quorate', 'A')).toMatchObject({ rcode: 'NXDOMAIN' });
});

test('a name without a namespace means the default one, also where that has dots or a twin in capitals', () => {
  const all = [shop, euShop, small, capitals];
  for (const [namespace, addresses] of [
    ['eu.shop', ['A 10.0.0.2']],
    ['shop', []],
    ['prod', ['A 10.0.0.3']],
    ['PROD', ['A 10.0.0.5']],
    ['Prod', ['A 10.0.0.3']],
  ] as const)
    expect(dataOf(ask(knowledgeIn(namespace, all), 'web.service.quorate', 'A').answers), namespace).toEqual(addresses);
});
