import { InvalidArgumentError, Option } from 'commander';

/** Encoding names that Java and Windows use but the Encoding Standard lacks. */
const aliases = new Map([
  ['cp932', 'shift_jis'],
  ['cp936', 'gbk'],
  ['ms936', 'gbk'],
  ['cp949', 'euc-kr'],
  ['cp950', 'big5'],
  ['latin-1', 'latin1'],
  ['utf16le', 'utf-16le'],
  ['utf16be', 'utf-16be'],
]);

/** The option's value is the encoding's standard name, or "utf-16", which leaves the byte order to the mark. */
export function encodingOption(subject: string): Option {
  const description = `convert ${subject} from this encoding to UTF-8, such as gbk, shift_jis or windows-1252`;
  return new Option('--encoding <name>', description).argParser((given) => {
    const label = given.toLowerCase();
    try {
      return label === 'utf-16' ? label : new TextDecoder(aliases.get(label) ?? label).encoding;
    } catch {
      throw new InvalidArgumentError(
        'Expected an encoding such as gbk, big5, shift_jis, euc-kr, windows-1252 or utf-16le.',
      );
    }
  });
}
