/** IP addresses as the digits of their bytes, which are how names and records hold them. */

/** The bytes of an address in hex: 8 digits or 32. */
export function hexOf({ kind, text }: { readonly kind: 'ipv4' | 'ipv6'; readonly text: string }): string {
  if (kind === 'ipv6') return groups(text).join('');
  const bytes = text.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0);
  return bytes.toString(16).padStart(8, '0');
}

/** The address with these bytes. */
export function addressOf(hex: string): string {
  if (hex.length === 8) return [...Buffer.from(hex, 'hex')].join('.');
  return shortest(hex.match(/.{4}/g)?.join(':') ?? '');
}

/** The eight groups of an IPv6 address, four digits each. */
function groups(text: string): string[] {
  // It may end like an IPv4 address; a URL never does.
  const [before = [], after = []] = shortest(text)
    .split('::')
    .map((half) => half.split(':').filter(Boolean));
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => '0');
  return [...before, ...zeros, ...after].map((group) => group.padStart(4, '0'));
}

function shortest(ipv6: string): string {
  return new URL(`http://[${ipv6}]`).hostname.slice(1, -1);
}
