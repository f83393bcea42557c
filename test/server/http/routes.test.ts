import { expect, test } from 'vitest';
import { Routes } from '../../../src/server/http/routes.js';

const routes = new Routes<string>();
routes.add('GET', '/health', 'health');
routes.add('GET', '/config/{namespace}/{key...}', 'read');
routes.add('PUT', '/config/{namespace}/{key...}', 'write');
routes.add('GET', '/services/{namespace}/{name}', 'service');

test.each([
  ['GET', '/health', 'health', {}],
  ['GET', '/config/prod/db/url', 'read', { namespace: 'prod', key: 'db/url' }],
  ['PUT', '/config/prod/db', 'write', { namespace: 'prod', key: 'db' }],
  ['GET', '/config/prod/a%20b%2Fc', 'read', { namespace: 'prod', key: 'a b/c' }],
  ['GET', '/services/prod/api', 'service', { namespace: 'prod', name: 'api' }],
])('%s %s', (method, path, handler, values) => {
  expect(routes.find(method, path)).toEqual({ kind: 'handler', handler, values });
});

test.each([
  ['POST', '/health', ['GET']],
  ['DELETE', '/config/prod/db', ['GET', 'PUT']],
])('%s %s matches the path but not the method', (method, path, methods) => {
  expect(routes.find(method, path)).toEqual({ kind: 'otherMethods', methods });
});

test.each([
  '/',
  '/health/',
  '/config',
  '/config/prod',
  '/config/prod/',
  '/config//db',
  '/services/a/b/c',
  '/services/%zz/b',
])('%s matches no route', (path) => {
  expect(routes.find('GET', path)).toEqual({ kind: 'nothing' });
});
