import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { run } from '../../../src/cli/program.js';
import { DataKey, keyNumberOf, MasterKey, newKey } from '../../../src/server/secrets/cipher.js';
import { readKeyFile } from '../../../src/server/secrets/key-file.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';

describe('a data key', () => {
  const key = new DataKey(7, newKey());
  const value = Buffer.from('hunter2');

  it.each([0, 1, 31, 32, 33, 1000])('round-trips %i bytes', (length) => {
    const plain = Buffer.alloc(length, 1);
    expect(key.open('prod/a', key.seal('prod/a', plain).value)).toEqual(plain);
  });

  it('hides the equality of values and the length of short ones', () => {
    const [first, second] = [key.seal('prod/a', value), key.seal('prod/a', value)];
    expect(first.value).not.toEqual(second.value);
    expect(first.sha256).toBe(second.sha256);
    expect(key.seal('prod/b', value).sha256).not.toBe(first.sha256);
    expect(key.seal('prod/a', Buffer.alloc(31)).value).toHaveLength(first.value.length);
  });

  it('rejects ciphertext that was moved, modified or truncated', () => {
    const sealed = key.seal('prod/a', value).value;
    const open = (bytes: Uint8Array) => (keyNumberOf(bytes) === 7 ? key.open('prod/a', bytes) : undefined);
    expect(open(sealed)).toEqual(value);
    expect(key.open('prod/b', sealed)).toBeUndefined();
    for (const [at, byte] of sealed.entries()) {
      expect(open(sealed.with(at, byte ^ 1))).toBeUndefined();
      expect(open(sealed.subarray(0, at))).toBeUndefined();
    }
  });

  it("decrypts a value that Python's cryptography package produced from docs/internals/storage.md", () => {
    const master = new MasterKey('k1', Buffer.alloc(32, 1));
    const record = {
      namespace: 'prod',
      number: 1,
      master: master.id,
      wrapped: '4Ax8j9sfA1r3aHKkuif+6cHCdwUZHNU+XBWOQCf1C5sJoIWPDqbAST+qvNpLvO1mPnT4jZVZLEQ87oa9',
    };
    expect(master.id.fingerprint).toBe('b31fa4afe4b3ea9b');
    expect(master.unwrap(record)).toEqual(Buffer.alloc(32, 2));
    expect(master.unwrap({ ...record, namespace: 'test' })).toBeUndefined();
    const data = new DataKey(1, Buffer.alloc(32, 2));
    const sealed = Buffer.from(
      'cXVvcmF0ZTpzZWFsZWQ6MQAAAAABDeGh5nN/vnG57jAp8x/i4o+K948ZKccUswLLorSpKScAeWZPtxuKww5SZpHmR4QWC5X/Crmid8rYS+9B',
      'base64',
    );
    expect([keyNumberOf(sealed), data.open('prod/a', sealed)]).toEqual([1, value]);
    expect(data.seal('prod/a', value).sha256).toBe(
      'hmac:9339f2170aa30906b5e1d9c0daaa1eb701491365095381564b4d7d151a3abeef',
    );
  });
});

describe('a key file', () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-keys-'));
  const file = path.join(directory, 'secrets.keys');
  const bytes = newKey();
  const key = bytes.toString('base64');
  const read = (content: string | Buffer, mode = 0o600) => {
    writeFileSync(file, content);
    chmodSync(file, mode);
    return readKeyFile(file);
  };
  afterAll(() => rmSync(directory, { recursive: true }));

  it.each(['utf8', 'utf16le'] as const)('is read in %s with a BOM and CRLF', (encoding) => {
    const { keys } = read(Buffer.from(`\ufeff# keys\r\n\r\n k1\t${key} # old\r\n`, encoding));
    expect(keys.map(({ id }) => id)).toEqual([new MasterKey('k1', bytes).id]);
  });

  it.each([
    ['base64 on line 1', key, 0o600],
    ['base64 on line 2', `\nk1 ${key.slice(1)}`, 0o600],
    ['duplicate key name on line 2', `k1 ${key}\nk1 ${key}`, 0o600],
    ['chmod 600', `k1 ${key}`, 0o644],
    ['exceeds 16384 bytes', key.repeat(400), 0o600],
  ])('is rejected with "%s", without quoting its content', (sentence, content, mode) => {
    const { keys, problem } = read(content, mode);
    expect(keys).toEqual([]);
    expect(problem).toContain(sentence);
    expect(problem).not.toContain(key.slice(2, 12));
  });

  it('keeps its keys and file mode when keygen adds a key', async () => {
    const keygen = (name: string) => run(['secrets', 'keygen', name, '--file', file], new FakeTerminal());
    read(`k1 ${key}`, 0o640);
    expect([await keygen('k2'), await keygen('k1'), await keygen('k 3')]).toEqual([0, 4, 2]);
    expect(readKeyFile(file).keys.map(({ id }) => id.name)).toEqual(['k1', 'k2']);
    expect(readFileSync(file, 'utf8')).toContain(key);
    expect(statSync(file).mode & 0o777).toBe(0o640);
    read('something else');
    expect([await keygen('k2'), readFileSync(file, 'utf8')]).toEqual([1, 'something else']);
  });
});
