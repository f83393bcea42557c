/** Nacos allows `:` in a group or data id, and `_`, `.` and `-` as its first character. Document keys do not, so such names are escaped reversibly. */

const prefix = 'x--';

/** `com.x.Y:::provider:shop` becomes `x--com.x.Y_c_c_cprovider_cshop`. Other names are unchanged. */
export function escapeNacosName(name: string): string {
  if (!/:|^(?:[_.-]|x--)/.test(name)) return name;
  return prefix + name.replaceAll('_', '__').replaceAll(':', '_c');
}

/** Returns undefined if `escaped` is not a possible result of escapeNacosName. */
export function unescapeNacosName(escaped: string): string | undefined {
  const name = escaped.startsWith(prefix)
    ? escaped.slice(prefix.length).replace(/_[_c]/g, (pair) => (pair === '__' ? '_' : ':'))
    : escaped;
  return escapeNacosName(name) === escaped ? name : undefined;
}
