// Line icons on a grid of 24 units. Each stands beside its text, so screen readers skip it.

const paths = {
  overview: 'M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z',
  versions: 'M12 3l9 5-9 5-9-5zM3 12l9 5 9-5M3 16l9 5 9-5',
  traffic: 'M4 20h16M7 16v-5M12 16V5M17 16V9',
  logs: 'M4 7l5 5-5 5M12 18h8',
  rules: 'M12 3l8 3v6c0 4-3 7.5-8 9-5-1.5-8-5-8-9V6z',
  domains: 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0h18M12 3c-5 5-5 13 0 18M12 3c5 5 5 13 0 18',
  dns: 'M9 3h6v5H9zM3 16h6v5H3zM15 16h6v5h-6zM12 8v4M6 16v-4h12v4',
  origin: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.1M8 17h.1',
  secrets: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  values: 'M4 6h3M11 6h9M4 12h3M11 12h9M4 18h3M11 18h9',
  objects: 'M3 5h7l2 3h9v11H3z',
  databases: 'M5 6c0-4 14-4 14 0s-14 4-14 0v12c0 4 14 4 14 0V6M5 12c0 4 14 4 14 0',
  services: 'M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9',
  settings: 'M4 7h9M19 7h1M4 17h1M11 17h9M13 7a3 3 0 1 0 6 0 3 3 0 1 0-6 0M5 17a3 3 0 1 0 6 0 3 3 0 1 0-6 0',
  more: 'M12 5v14M5 12h14',
  publish: 'M12 16V4M7 9l5-5 5 5M4 15v5h16v-5',
} as const

export type IconName = keyof typeof paths

export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  )
}
