import { expect, it } from 'vitest';
import { isValidAddress } from '../../../src/base/registry/host.js';

it('accepts every spelling of a host name or an IP address', () => {
  const valid = [
    '10.0.0.5',
    'localhost',
    'web-1.prod.svc.',
    'my_host',
    'münchen.example',
    '::1',
    '[::1]',
    '2001:DB8::80',
    '::ffff:10.0.0.5',
    'fe80::1%eth0',
  ];
  expect(valid.filter((each) => !isValidAddress(each))).toEqual([]);
});

it('rejects anything more or less than a host', () => {
  const invalid = [
    'http://10.0.0.5',
    '10.0.0.5:8080',
    'web:80',
    '[::1]:80',
    'http://[::1]',
    '10.0.0.5:80:80',
    ':80',
    'web/api',
    '10.0.0.0/8',
    'me@web',
    '10.0.0.256',
    '8080',
    'a..b',
    '-web',
    '[web]',
    '$HOST',
  ];
  expect(invalid.filter(isValidAddress)).toEqual([]);
});
