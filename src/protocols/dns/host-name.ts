const hostName = /^(?=.{1,253}$)(?:[A-Za-z0-9_-]{1,63}\.)*[A-Za-z0-9_-]{1,63}$/;

/**
 * Whether the text, without a trailing dot, fits the limits of a domain name (RFC 1035 §2.3.4). Only letters, digits,
 * `-` and `_` are allowed: the resolvers of glibc and Go discard names with other characters.
 */
export function isHostName(text: string): boolean {
  return hostName.test(text);
}
