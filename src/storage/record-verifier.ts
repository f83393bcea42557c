/** Verifies and decodes records. Any failure becomes a corruption error that names the record. */
import type { FatalError } from '../base/errors.js';
import { DecodeError } from '../wire/proto/decode-error.js';
import { corruption } from './corruption.js';
import { checkedValue } from './records.js';
import { describeKey } from './schema.js';

export class RecordVerifier {
  /** @param onCorruption called for every corruption found, in addition to the exception */
  constructor(
    readonly directory: string,
    private readonly onCorruption: (error: FatalError) => void = () => {},
  ) {}

  /**
   * Verifies a record's checksum and returns its value.
   * @throws FatalError
   */
  value(key: Buffer, stored: Buffer): Buffer {
    try {
      return checkedValue(key, stored);
    } catch (error) {
      throw this.corrupt(key, error);
    }
  }

  /**
   * Verifies a record's checksum and decodes its value.
   * @throws FatalError
   */
  decode<T>(key: Buffer, stored: Buffer, decode: (value: Buffer) => T): T {
    try {
      return decode(checkedValue(key, stored));
    } catch (error) {
      throw this.corrupt(key, error);
    }
  }

  /** Converts a DecodeError to a corruption error for the record. Returns any other error unchanged. */
  corrupt(key: Buffer, error: unknown): unknown {
    if (!(error instanceof DecodeError)) return error;
    return this.report(corruption(this.directory, `${describeKey(key)} is corrupt (${error.message})`, error));
  }

  /** Returns the error for records that are individually valid but inconsistent with each other. */
  inconsistent(what: string): FatalError {
    return this.report(corruption(this.directory, `${what}, which indicates lost or corrupt data`));
  }

  private report(error: FatalError): FatalError {
    this.onCorruption(error);
    return error;
  }
}
