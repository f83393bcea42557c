/** What the operations of `/v1/txn` have in common. */
import * as z from 'zod';
import type { ReadFilter } from '../../core/model/read-filter.js';

/** Not z.int: an index is a uint64, and may exceed the safe integers. */
export const indexField = z
  .number('expected an index')
  .refine((index) => Number.isInteger(index) && index >= 0, 'expected an index');

/** Formats one result once the txn's index and the caller's permissions are known. Undefined leaves it out. */
export type Result = (index: number, readable: ReadFilter) => string | undefined;

/** An operation that fails rolls back the whole txn. */
export class Failure extends Error {}
