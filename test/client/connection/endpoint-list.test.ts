import { expect, test } from 'vitest';
import { parseEndpoints } from '../../../src/client/connection/endpoint-list.js';
import { connect } from '../../../src/client/index.js';

test.each<[string | string[], string[]]>([
  ['10.0.0.1:7101', ['10.0.0.1:7101']],
  [' 10.0.0.1:7101 , n2.internal:7101,', ['10.0.0.1:7101', 'n2.internal:7101']],
  ['http://10.0.0.1:7101/,HTTP://[::1]:7101', ['10.0.0.1:7101', '[::1]:7101']],
  [['http://n1:7101', 'n1:7101/', 'n1:7101'], ['n1:7101']],
  [
    ['https://n1:7101/', 'HTTPS://n2:7101'],
    ['n1:7101', 'n2:7101'],
  ],
])('parses %j as %j', (given, addresses) => {
  expect(parseEndpoints(given)).toEqual(addresses);
});

test.each([
  ['grpc://n1:7101', "endpoint 'grpc://n1:7101' is not host:port: remove the grpc://"],
  ['http://n1:7101/v3', "endpoint 'http://n1:7101/v3' is not host:port: remove the path"],
  ['http://n1', "endpoint 'http://n1' is not host:port: add a port, as in n1:7101"],
  ['fd77::1:7101', "endpoint 'fd77::1:7101' is not host:port: put an IPv6 address in brackets, as in [fd77::1]:7101"],
  ['::1', "endpoint '::1' is not host:port: put an IPv6 address in brackets, as in [::1]:PORT"],
  ['n1', "endpoint 'n1' is not host:port: add a port, as in n1:7101"],
  ['n1:71010', "endpoint 'n1:71010' is not host:port"],
  ['https://ann:secret@n1:7101', "endpoint 'https://…@n1:7101' is not host:port"],
  ['', 'endpoints is empty'],
])('rejects %j', (endpoints, message) => {
  expect(() => connect({ endpoints })).toThrow(expect.objectContaining({ reason: 'INVALID_FIELD', message }));
});
