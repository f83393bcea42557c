import { describe, expect, it } from 'vitest';
import type { Candidate } from '../../src/content/jobs.js';
import { savedAs, unambiguousEncodings } from '../support/saved-as.js';
import { document, outcome, yamlBomb } from './jobs.js';

const draft7 = { $schema: 'http://json-schema.org/draft-07/schema#' };

function checked(schema: unknown, key: string, value: string | Uint8Array, more: Partial<Candidate> = {}): string {
  const schemas = [{ name: 's', text: JSON.stringify(schema) }];
  return outcome([document(key, value, { schemas, ...more })]).replace(' (schema s)', '');
}

describe('an invalid schema is rejected', () => {
  it.each([
    [
      { properties: { port: { minimun: 1 } } },
      'at /properties/port: "minimun" is not a JSON Schema keyword: did you mean "minimum"?',
    ],
    [{ owner: 'ann' }, 'custom keywords must start with "x-"'],
    [{ type: 'interger' }, 'did you mean "integer"?'],
    [{ required: true }, '"required" must be a list of names, not true'],
    [{ maximum: '5' }, '"maximum" must be a number, not "5"'],
    [{ properties: { a: 'string' } }, 'at /properties/a: a schema must be an object'],
    [{ patternProperties: { '(': true } }, 'invalid regular expression "(": Unterminated group'],
    [{ $ref: 'other.json' }, 'does not resolve within this schema'],
    [{ $ref: '#/x-a', 'x-a': { minimun: 1 } }, 'does not resolve within this schema'],
    [{ allOf: [{ $ref: '#' }] }, 'forms a cycle'],
    [{ dependencies: {} }, 'only valid in draft-07'],
    [{ $dynamicRef: '#a' }, 'is not supported'],
    [{ $schema: 'http://json-schema.org/draft-04/schema#' }, 'must be the URI of draft 2020-12 or draft-07'],
  ])('%j', (schema, sentence) => expect(checked(schema, 'd', '1')).toContain(sentence));
});

describe('a document', () => {
  it.each([
    [{ items: { $ref: '#/$defs/p' }, $defs: { p: { maximum: 5 } } }, '[1, 7]', 'd at /1: 7 is greater than 5'],
    [{ properties: { 'a/ü %': { enum: [1] } } }, '{"a/ü %": 2}', 'd at /a~1ü %: 2 is not one of [1]'],
    [{ properties: { $ref: { const: 1 } } }, '{"$ref": 2}', 'd at /$ref: 2 is not 1'],
    [{ required: ['a', 'constructor'] }, '{"a": null}', 'd: "constructor" is missing'],
    [{ properties: { toString: false }, 'x-owner': 'ann' }, '{}', 'ok'],
    [{ items: { $ref: '#' }, type: 'array' }, '[[[], [1]]]', 'd at /0/1/0: 1 is not of type "array"'],
    [{ anyOf: [{ const: 1 }, { const: 2 }] }, '3', 'd: 3 matches none of [{"const":1},{"const":2}]'],
    [{ if: false, else: { minLength: 2 } }, 'a', 'd: "a" has fewer than 2 characters'],
    [{ dependentRequired: { a: ['b'] } }, '{"a":1}', 'd: {"a":1} does not satisfy "dependentRequired": {"a":["b"]}'],
    [{ format: 'ipv4' }, '1.2.3', 'd: "1.2.3" does not have the format "ipv4"'],
    [{ ...draft7, items: [true], additionalItems: false }, '[1, 2]', 'd at /1: no value is allowed here'],
  ])('is validated against %j', (schema, text, sentence) => expect(checked(schema, 'd', text)).toBe(sentence));

  it.each([
    ['d.yaml', 'x: &x {a: no}\n<<: *x', { x: { a: 'no' }, a: 'no' }],
    ['d.toml', 'a = 1\nb = 2027-03-01', { a: 1, b: '2027-03-01' }],
    ['d.properties', '# c\\\na\\ b : 1, \\\n  \\u00fc\nc\n', { 'a b': '1, ü', c: '' }],
    ['d.env', '# c\nexport A="1\n2"\nB=x#y # c\nC=\n', { A: '1\n2', B: 'x#y', C: '' }],
  ])('is parsed as %s in any supported encoding', (key, text, value) => {
    for (const encoding of unambiguousEncodings)
      expect(checked({ const: value }, key, savedAs(encoding, text.replaceAll('\n', '\r\n')))).toBe('ok');
  });

  it('cannot bypass its schema with another content type or a second YAML document', () => {
    const schema = { properties: { a: { const: 1 } } };
    expect(checked(schema, 'd', '{"a": 2}', { contentType: 'text/plain' })).toBe('d at /a: 2 is not 1');
    expect(checked(schema, 'd.yml', 'a: 1\n---\na: 2')).toBe('d.yml at /a: 2 is not 1');
  });

  it.each([
    ['d.json', 'is not valid JSON at line 3', '{\n"a": 1,\n"b": yes,\n"c": 2}'],
    ['d.json', 'is not valid JSON at line 2', '{"a": [\r\n1,],\r\n"c": 2}'],
    ['d.json', 'is not valid JSON at line 2', '{"a": 1,\n}'],
    ['d.json', 'is nested more than 64 levels deep', '['.repeat(100_000) + ']'.repeat(100_000)],
    ['d.json', 'is not UTF-8', Buffer.from('"ü"', 'latin1')],
    ['d.yaml', 'is not valid YAML at line 1', 'a: !mine 1'],
    ['d.yaml', 'when its aliases are expanded', yamlBomb],
    ['d.yaml', 'is nested more than 64 levels deep', '&a [*a]'],
    [
      'd.yaml',
      'is nested more than 64 levels deep',
      `a: &a ${'['.repeat(40)}${']'.repeat(40)}\nb: ${'['.repeat(40)}*a${']'.repeat(40)}`,
    ],
    ['d.yaml', 'is nested more than 64 levels deep', '['.repeat(1_000_000)],
    ['d.toml', 'is not valid TOML at line 2', 'a = 1\na = 2'],
    ['d.env', 'expected NAME=value at line 2', 'A=1\nB'],
  ])('%s %s', (key, sentence, value) => expect(checked(true, key, value)).toContain(sentence));

  it.each([
    [{ additionalProperties: { maxLength: 1 } }, '{"hunter2": "hunter2"}'],
    [{ additionalProperties: false }, '{"hunter2": 1}'],
    [true, 'hunter2'],
  ])('is not quoted in errors from %j if it is confidential', (schema, text) => {
    expect(checked(schema, 'd.json', text)).toContain('hunter2');
    expect(checked(schema, 'd.json', text, { confidential: true })).toMatch(/^d\.json(?!.*hunter)/);
  });
});
