/**
 * Error message fragments that clients match on or users recognize. The rest of a message may be worded differently.
 */
const texts = [
  /^invalid session/i,
  /Invalid Session TTL/,
  /Invalid Behavior setting/,
  /Missing check '.*' registration/,
  /^Session id '.*' not found/,
  /^Unknown check ID/,
  /^Unknown service ID/i,
  /^Missing /,
  /^Conflicting flags/,
  /^Invalid index/,
  /^Invalid wait time/,
  /^Invalid service address/,
  /^Invalid check/,
  /^Request decode failed/,
  /^No path to datacenter/,
  /^ACL support disabled/,
  /Permission denied/,
  /ACL not found/,
  /^Must provide /,
  /^Scripts are disabled on this agent/,
];

/**
 * Returns the pattern that matches an error, ignoring the prefixes of Consul's RPC and Raft layers. Returns undefined
 * if none matches.
 */
export function knownText(text: string | undefined): RegExp | undefined {
  const cause = (text ?? '').replace(/^(rpc error making call: |(raft )?apply failed: )+/, '');
  return texts.find((pattern) => pattern.test(cause));
}
