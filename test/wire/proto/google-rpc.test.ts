/** Our copies of Google's files must agree with Google's, or a program that has both fails with "duplicate symbol". */
import { readFileSync } from 'node:fs';
import { loadSync } from '@grpc/proto-loader';
import protobuf from 'protobufjs';
import { expect, test } from 'vitest';
import { packageFile } from '../../../src/base/package.js';

function messagesIn(name: string): string[] {
  const { root } = protobuf.parse(readFileSync(packageFile(`proto/google/rpc/${name}`), 'utf8'));
  const rpc = root.lookup('google.rpc');
  return rpc instanceof protobuf.Namespace ? rpc.nestedArray.map((each) => each.name) : [];
}

test('each message is in the file where Google has it', () => {
  expect(messagesIn('status.proto')).toEqual(['Status']);
  expect(messagesIn('error_details.proto')).toEqual(expect.arrayContaining(['ErrorInfo', 'RetryInfo', 'BadRequest']));
});

test('a program that loads only status.proto still finds the details', () => {
  const loaded = loadSync('google/rpc/status.proto', { includeDirs: [packageFile('proto')] });
  expect(Object.keys(loaded)).toEqual(
    expect.arrayContaining(['google.rpc.Status', 'google.rpc.ErrorInfo', 'google.rpc.RetryInfo']),
  );
});
