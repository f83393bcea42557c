/** Beginnings of errors that clients look for or people know; the rest of an error may be worded in another way. */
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

/** Which of them a text is, without the prefixes that Consul's RPC and Raft layers add; undefined for any other. */
export function knownText(text: string | undefined): RegExp | undefined {
  const cause = (text ?? '').replace(/^(rpc error making call: |(raft )?apply failed: )+/, '');
  return texts.find((pattern) => pattern.test(cause));
}
