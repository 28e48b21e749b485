// A feature has parts in several layers. Checks that go by folder treat each part as a part of its layer.

const layers: Readonly<Record<string, string>> = {
  service: 'services',
  'edge.ts': 'services',
  'settings.ts': 'config',
  client: 'client',
  'library.ts': 'client',
  'client-steps.ts': 'client',
  'server.ts': 'cli',
  commands: 'cli',
  'program.ts': 'cli',
  'operations.ts': 'dashboard/server',
  dashboard: 'dashboard/server',
  'dashboard.ts': 'dashboard/server',
  overviews: 'dashboard/overviews',
  'public-reads.ts': 'dashboard/overviews',
  page: 'dashboard/page',
  'pages.tsx': 'dashboard/page',
}

/** Returns the path that a feature's file would have in its layer, and other paths unchanged. */
export const inLayer = (path: string): string =>
  path.replace(/^features\/([^/]+)\/([^/]+)/, (all, name, part) =>
    layers[part] ? `${layers[part]}/${name}` : all,
  )
