import { expect, test } from 'vitest';
import { ExitCode, FatalError } from '../../src/base/errors.js';
import { CorruptDirectory, corruption } from '../../src/storage/corruption.js';

test('a corruption error keeps its description when its advice is replaced', () => {
  const cause = new Error('read');
  const found = corruption('/data/n1', 'the file x.ldb is missing', cause);
  expect(found).toBeInstanceOf(FatalError);
  const advised = found.withAdvice('ask the others');
  expect(advised).toBeInstanceOf(CorruptDirectory);
  expect(advised).toMatchObject({ directory: '/data/n1', what: found.what, cause, exitCode: ExitCode.DATA });
  expect(advised.message).toBe('data directory /data/n1: the file x.ldb is missing; ask the others');
});
