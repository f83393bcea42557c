/** The ways in which a valid input is made invalid. */
import fc from 'fast-check';
import { oddNumber, oddText, oddVariantOf, wrongTypeFor } from './odd-values.js';
import { isTargetField, safeTarget } from './targets.js';
import { isFields, isList, nodesOf, type Path, replaceAt, toJson, type Value } from './value.js';

export interface Mutation {
  readonly path: Path;
  /** Undefined removes the field. */
  readonly value: Value | undefined;
}

/** Damage to the encoded message. `at` is taken modulo its length. */
export interface Corruption {
  readonly kind: 'truncate' | 'overwrite' | 'insert';
  readonly at: number;
  readonly byte: number;
}

export const corruption: fc.Arbitrary<Corruption> = fc.record({
  kind: fc.constantFrom('truncate', 'overwrite', 'insert'),
  at: fc.noBias(fc.nat(1 << 20)),
  byte: fc.oneof(fc.constantFrom(0, 0x7f, 0x80, 0xc0, 0xff), fc.nat(255)),
});

export function corrupt(bytes: Buffer, damage: Corruption | undefined): Buffer {
  if (!damage || bytes.length === 0) return bytes;
  const at = damage.at % bytes.length;
  if (damage.kind === 'truncate') return bytes.subarray(0, at);
  const rest = bytes.subarray(damage.kind === 'insert' ? at : at + 1);
  return Buffer.concat([bytes.subarray(0, at), Buffer.of(damage.byte), rest]);
}

export interface FieldMutation {
  /** Equal for the same mutation of the same field in different samples. */
  readonly kind: string;
  readonly source: fc.Arbitrary<Mutation>;
}

/** For each field of `sample`, two sources of mutations: a wrong type, and an odd value of the right type. */
export function fieldMutations(sample: Value): FieldMutation[] {
  return nodesOf(sample).flatMap(({ path, value: valid }) => {
    const field = `${path.findLast((key) => !/^\d+$/.test(key))} ${isList(valid) ? 'list' : typeof valid}`;
    return [
      { kind: `type of ${field}`, source: wrongTypeFor(valid).map((value) => ({ path, value })) },
      { kind: `value of ${field}`, source: oddValueFor(valid, path).map((value) => ({ path, value })) },
    ];
  });
}

/** Generates up to `max` mutations of any kind, including missing fields. */
export function mutationsOf(sample: Value, max: number): fc.Arbitrary<Mutation[]> {
  const nodes = nodesOf(sample);
  if (nodes.length === 0) return fc.constant([]);
  const removal = fc.constantFrom(...nodes).map(({ path }) => ({ path, value: undefined }));
  const change = fc.oneof(...fieldMutations(sample).map(({ source }) => source));
  return fc.array(fc.oneof({ weight: 3, arbitrary: change }, { weight: 1, arbitrary: removal }), { maxLength: max });
}

export function mutate(sample: Value, mutations: readonly Mutation[]): Value {
  return mutations.reduce((input, { path, value }) => replaceAt(input, path, value), sample);
}

function oddValueFor(valid: Value, path: Path): fc.Arbitrary<Value> {
  if (typeof valid === 'string') {
    if (isTargetField(path.at(-1) ?? '')) return safeTarget;
    // A lone placeholder may stand for a number.
    return /^\$\w+$/.test(valid) ? fc.oneof(oddVariantOf(valid), oddNumber) : oddVariantOf(valid);
  }
  if (typeof valid === 'boolean') return fc.constant(!valid);
  if (isList(valid)) {
    // Each large item may cost a round of consensus, which on a busy host would look like a hang.
    const many = toJson(valid).length < 200 ? 130 : 10;
    return fc.constantFrom(0, 2, 3, many).map((copies) => Array.from({ length: copies }, () => valid).flat());
  }
  if (!isFields(valid)) return oddNumber;
  const [first = 'x'] = Object.values(valid);
  return fc.oneof(
    { weight: 1, arbitrary: fc.constant({}) },
    { weight: 4, arbitrary: oddText.map((key) => Object.fromEntries([...Object.entries(valid), [key, first]])) },
  );
}
