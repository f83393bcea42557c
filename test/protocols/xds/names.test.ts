import { expect, it } from 'vitest';
import { nameOf, parseTarget } from '../../../src/protocols/xds/names.js';

it.each([
  ['web', 'default', 'web', undefined],
  ['Web_1.prod', 'prod', 'Web_1', undefined],
  ['api.v2.prod', 'prod', 'api.v2', undefined],
  ['web.prod.service.quorate', 'prod', 'web', undefined],
  ['web.eu.prod.2.quorate', 'eu.prod', 'web', undefined],
  ['_admin._tcp.web.prod', 'prod', 'web', 'admin'],
  ['_admin._tcp.web', 'default', 'web', 'admin'],
])('parses %s', (name, namespace, service, port) => {
  expect(parseTarget(name, 'default')).toEqual({ namespace, service, port });
});

it.each(['', 'prod/web', 'web.prod:admin', 'web.', '.prod', '_A._tcp.web.prod', '_tcp.web', 'eu.prod.2.quorate'])(
  'rejects %j',
  (name) => expect(parseTarget(name, 'default')).toBeUndefined(),
);

it.each([
  ['prod', 'web'],
  ['eu.prod', 'api.v2'],
  ['quorate', 'web.service'],
  ['quorate', 'a.b.1'],
])('gives %s/%s a name that identifies it', (namespace, service) => {
  expect(parseTarget(nameOf(namespace, service), 'default')).toEqual({ namespace, service });
});
