/** Shows a name such as `prod/checkout`, with the namespace dimmed. */
export function Name({ namespace, name }: { namespace: string; name: string }) {
  return (
    <>
      <span class="ns">{namespace}/</span>
      {name.split('/').map((part, at) => (at === 0 ? part : ['/', <wbr key={at} />, part]))}
    </>
  );
}
