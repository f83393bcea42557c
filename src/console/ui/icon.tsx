const shapes = {
  search: () => (
    <>
      <circle cx="7" cy="7" r="4.5" />
      <path d="m10.5 10.5 3.5 3.5" />
    </>
  ),
  overview: () => <path d="M1.5 8.5h3l2-5.5 3 10 2-4.5h3" />,
  changes: () => <path d="M2.3 8a5.7 5.7 0 1 0 1.7-4L2.3 5.7M2.3 2.7v3h3M8 5v3.2l2.2 1.3" />,
  services: () => (
    <>
      <circle cx="4" cy="4" r="2" />
      <circle cx="12" cy="4" r="2" />
      <circle cx="8" cy="12" r="2" />
      <path d="M5 5.8 7 10M11 5.8 9 10M6 4h4" />
    </>
  ),
  config: () => <path d="M4 1.8h5.2L12.5 5v9.2H4zM9 2v3.2h3.2M6.3 8.5h4M6.3 11h2.7" />,
  releases: () => <path d="M2 13.5h4v-4h4v-4h4v-3" />,
  keys: () => (
    <>
      <circle cx="5" cy="10.8" r="2.9" />
      <path d="m7.1 8.7 6-6M10.8 5l2.2 2.2" />
    </>
  ),
  usage: () => <path d="M3.5 13.5v-5M8 13.5v-11M12.5 13.5v-8" />,
  members: () => (
    <>
      <rect x="2.5" y="2.5" width="11" height="4.5" rx="1" />
      <rect x="2.5" y="9" width="11" height="4.5" rx="1" />
      <path d="M5 4.75h.01M5 11.25h.01" />
    </>
  ),
  hosts: () => <path d="M2 3h12v8H2zM5.5 13.8h5M8 11v2.8" />,
  access: () => <path d="M3.5 7.2h9v6.6h-9zM5.5 7.2V5a2.5 2.5 0 0 1 5 0v2.2" />,
  webhooks: () => <path d="M14 2 2 7l4.7 2.3L9 14zM14 2 6.7 9.3" />,
  folder: () => <path d="M2 3.5h4.2l1.5 1.8H14v7.5H2z" />,
  user: () => (
    <>
      <circle cx="8" cy="5.2" r="2.7" />
      <path d="M2.8 13.8c.6-2.7 2.6-4 5.2-4s4.6 1.3 5.2 4" />
    </>
  ),
  copy: () => (
    <>
      <rect x="5.5" y="5.5" width="8" height="8" rx="1.2" />
      <path d="M10.5 5.5v-2a1 1 0 0 0-1-1h-6a1 1 0 0 0-1 1v6a1 1 0 0 0 1 1h2" />
    </>
  ),
  edit: () => <path d="m2.5 13.5.7-3.2L11 2.5 13.5 5l-7.8 7.8zM9.5 4 12 6.5" />,
  trash: () => <path d="M2.5 4.2h11M6 4V2.2h4V4M3.8 4.5l.6 9.3h7.2l.6-9.3M6.7 7v4M9.3 7v4" />,
  settings: () => <path d="M2 4.5h7.5M12.5 4.5H14M9.5 2.5v4M2 11.5h1.5M6.5 11.5H14M6.5 9.5v4" />,
  power: () => <path d="M8 1.8v6M4.6 4a5.4 5.4 0 1 0 6.8 0" />,
  freeze: () => <path d="M8 1.5v13M2.4 4.8l11.2 6.4M2.4 11.2l11.2-6.4M6.2 2.3 8 4l1.8-1.7M6.2 13.7 8 12l1.8 1.7" />,
  menu: () => <path d="M2.5 4h11M2.5 8h11M2.5 12h11" />,
  yes: () => <path d="m3.2 8.4 3.1 3.1 6.5-7" />,
  no: () => <path d="m4 4 8 8M12 4l-8 8" />,
  turn: () => <path d="m6 3.5 4.5 4.5L6 12.5" />,
  back: () => <path d="M5.5 3 2.5 6l3 3M2.8 6h6.7a3.6 3.6 0 0 1 0 7.2H6" />,
  lease: () => (
    <>
      <circle cx="8" cy="8" r="5.7" />
      <path d="M8 4.8V8l2.2 1.5" />
    </>
  ),
  ok: () => <circle cx="8" cy="8" r="4.2" fill="currentColor" stroke="none" />,
  bad: () => <path d="M8 .8 15.2 8 8 15.2.8 8z" fill="currentColor" stroke="none" />,
  warn: () => <path d="M8 1.8 15 14H1z" fill="currentColor" stroke="none" />,
  drain: () => (
    <>
      <circle cx="8" cy="8" r="5.6" stroke-width="2" />
      <path d="M2.4 8a5.6 5.6 0 0 0 11.2 0z" fill="currentColor" stroke="none" />
    </>
  ),
  out: () => (
    <>
      <circle cx="8" cy="8" r="5.6" stroke-width="2" />
      <path d="M5 8h6" stroke-width="2" />
    </>
  ),
  start: () => <circle cx="8" cy="8" r="5.6" stroke-width="2" stroke-dasharray="2.5 3.4" />,
  q: () => (
    <>
      <path d="M8.85 12.07A5.4 5.4 0 1 1 12.07 8.85" stroke-width="2.6" stroke-linecap="butt" />
      <circle cx="12.5" cy="12.5" r="2.1" fill="currentColor" stroke="none" />
    </>
  ),
  package: () => <path d="M8 1.8 13.6 5v6L8 14.2 2.4 11V5zM2.6 5.1 8 8.1l5.4-3M8 8.1V14" />,
  bolt: () => <path d="M9 1.5 3 9.2h4.5L7 14.5l6-7.7H8.5z" />,
  swap: () => <path d="M2.5 5h11L11 2.5M13.5 11h-11L5 13.5" />,
  shield: () => <path d="m8 1.8 5.2 1.9v4c0 3.1-2.1 5.3-5.2 6.5-3.1-1.2-5.2-3.4-5.2-6.5v-4z" />,
  wrench: () => <path d="M11 2.2a3.8 3.8 0 0 0-4.3 5.1L2 12l2 2 4.7-4.7A3.8 3.8 0 0 0 13.8 5l-2.3 2L9 4.5z" />,
  archive: () => <path d="M2 2.8h12v3H2zM3 5.8v7.4h10V5.8M6.5 8.5h3" />,
};

export type IconName = keyof typeof shapes;

/** A decorative icon, hidden from screen readers. Always accompany it with text. */
export function Icon(props: { name: IconName; class?: string }) {
  return (
    <svg class={props.class} viewBox="0 0 16 16" aria-hidden="true">
      {shapes[props.name]()}
    </svg>
  );
}

export function Wordmark() {
  return (
    <svg viewBox="0 0 84 20" aria-hidden="true">
      <path class="q" d="M11.1 15A6.4 6.4 0 1 1 14.9 11.2" stroke-width="2.6" stroke-linecap="butt" />
      <circle class="dot" cx="15.4" cy="15.5" r="2.3" />
      <path d="M23 7.6v3.9a3.4 3.4 0 0 0 6.8 0V7.6M29.8 7.6v7.3" />
      <circle cx="37.6" cy="11.25" r="3.65" />
      <path d="M45.6 7.6v7.3M45.6 11.2c0-2.3 1.4-3.6 3.7-3.6" />
      <circle cx="55.2" cy="11.25" r="3.65" />
      <path d="M58.9 7.6v7.3M64.3 4.4v8.3c0 1.5.8 2.2 2.6 2.2M62.3 7.6h4.6M70.6 11.25h7.3a3.65 3.65 0 1 0-1.1 2.6" />
    </svg>
  );
}
