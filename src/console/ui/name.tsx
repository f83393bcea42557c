/** `prod/checkout`, as on the command line, with the namespace paler. */
export function Name({ namespace, name }: { namespace: string; name: string }) {
  return (
    <>
      <span class="ns">{namespace}/</span>
      {name.split('/').map((part, at) => (at === 0 ? part : ['/', <wbr key={at} />, part]))}
    </>
  );
}
