import { beforeEach, describe, expect, it, vi } from 'vitest';
import { readToml } from '../../../src/base/formats/toml.js';
import { readYaml } from '../../../src/base/formats/yaml-reader.js';
import { readTree } from '../../../src/client/binding/document-tree.js';
import { parseByFormat } from '../../../src/client/parsers.js';
import { documentsOf, scope } from '../../programs/sync/documents.js';

vi.mock('../../../src/base/formats/toml.js', { spy: true });
vi.mock('../../../src/base/formats/yaml-reader.js', { spy: true });
beforeEach(() => void vi.clearAllMocks());

describe.each([
  ['yaml', readYaml, (n: number) => `list: [${n}]\nid: 1805193908859179009\n__proto__: {a: 1}`],
  ['toml', readToml, (n: number) => `list = [${n}]\nid = 1805193908859179009\n__proto__ = {a = 1}`],
])('%s', (ending, reader, text) => {
  const expected = (n: number) => ({ list: [n], id: 1805193908859179009n, ['__proto__']: { a: 1 } });

  it('is parsed again only for the document that has changed', () => {
    const documents = documentsOf({ [`a.${ending}`]: text(1), [`b.${ending}`]: text(2) });
    readTree(scope, documents, parseByFormat);
    const changed = new Map([...documents, ...documentsOf({ [`b.${ending}`]: text(3) })]);
    const { value } = readTree(scope, changed, parseByFormat);
    expect(value).toEqual({ [`a.${ending}`]: expected(1), [`b.${ending}`]: expected(3) });
    expect(reader).toHaveBeenCalledTimes(3);
  });

  it('gives each caller its own objects, and follows bytes that were modified', () => {
    for (const document of documentsOf({ [`a.${ending}`]: text(1) }).values()) {
      for (let call = 0; call < 3; call++) {
        const value = parseByFormat(document) as { list: number[] };
        expect(value).toEqual(expected(1));
        value.list.push(0);
      }
      document.value.set(Buffer.from(text(2)));
      expect(parseByFormat(document)).toEqual(expected(2));
    }
  });
});
