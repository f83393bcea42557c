import { Command, InvalidArgumentError } from 'commander';
import { expect, it } from 'vitest';
import { addCheckOptions, check, checksOf } from '../../src/cli/check-options.js';

it.each([
  ['tcp', { kind: 'tcp' }],
  ['tcp:6000', { kind: 'tcp', port: 6000 }],
  ['http', { kind: 'http' }],
  ['http/ready?full=1', { kind: 'http', path: '/ready?full=1' }],
  ['http:9090/', { kind: 'http', port: 9090, path: '/' }],
  ['grpc', { kind: 'grpc' }],
  ['grpc:5001/my.pkg.Service', { kind: 'grpc', port: 5001, service: 'my.pkg.Service' }],
])('parses %s', (text, expected) => expect(check(text)).toEqual(expected));

it.each(['', 'ping', 'http:', 'http:x/ready', 'tcp:0', 'tcp:65536', 'tcp/path', 'http ready', 'HTTP'])(
  'rejects %j',
  (text) => expect(() => check(text)).toThrow(InvalidArgumentError),
);

it('applies the timing options to every check', () => {
  expect(checksOf({ check: [check('tcp'), check('grpc')], checkInterval: 5_000, checkFall: 1 })).toEqual([
    { kind: 'tcp', intervalMs: 5_000, fall: 1 },
    { kind: 'grpc', intervalMs: 5_000, fall: 1 },
  ]);
  expect(checksOf({})).toEqual([]);
});

it.each([{ checkInterval: 5_000 }, { checkTimeout: 100 }, { checkRise: 1 }, { checkFall: 1 }])(
  'rejects %j when there is no check to apply it to',
  (options) => expect(() => checksOf(options)).toThrow(expect.objectContaining({ exitCode: 2 })),
);

it('applies HTTP and TLS options to the checks that support them, and fails if no check does', () => {
  const options = { checkMethod: 'POST', checkHeader: { Host: 'a' }, checkVerifyTls: true };
  expect(checksOf({ check: ['tcp', 'http', 'grpcs'].map(check), ...options })).toEqual([
    { kind: 'tcp' },
    { kind: 'http', method: 'POST', headers: { Host: 'a' } },
    { kind: 'grpc', tls: true, verifyTls: true },
  ]);
  expect(() => checksOf({ check: [check('http')], ...options })).toThrow('need an https or grpcs check');
  expect(() => checksOf({ check: [check('grpcs')], ...options })).toThrow('need an http or https check');
});

it('rejects a repeated header instead of dropping its first value', () => {
  const parse = (...headers: string[]) =>
    addCheckOptions(new Command().exitOverride().configureOutput({ writeErr: () => {} }), 'a check')
      .parse(
        headers.flatMap((header) => ['--check-header', header]),
        { from: 'user' },
      )
      .opts();
  expect(parse('A: 1', 'B: 2')).toEqual({ checkHeader: { A: '1', B: '2' } });
  expect(() => parse('A: 1', 'A: 2')).toThrow('The header A is given twice');
});
