// Bundles the pages for browsers. As a program, it also writes them to dist/, for a checkout that runs its sources.

import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build, type Plugin } from 'esbuild'

// Test inputs: dashboard/page client/encryption/io
const root = join(import.meta.dirname, '..')
const dist = join(root, 'dist')

const forBrowsers = {
  absWorkingDir: root,
  loader: { '.html': 'copy', '.svg': 'copy', '.webmanifest': 'copy' },
  bundle: true,
  minify: true,
  target: 'es2024',
  metafile: true,
  write: false,
  logLevel: 'warning',
} as const

/** With `splitting`, esbuild would also move what the two pages share into files with changing names. */
const separatePlot: Plugin = {
  name: 'separate plot',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\.\.\/plot\.tsx$/ }, () => ({ path: '/plot.js', external: true })),
}

export async function bundlePages() {
  const page = await build({
    ...forBrowsers,
    entryPoints: [
      'main.tsx',
      'main.css',
      'plot.tsx',
      'offline.ts',
      'index.html',
      'icon.svg',
      'app.webmanifest',
      'resolver/main.tsx',
      'resolver/index.html',
    ].map(name => `dashboard/page/${name}`),
    outdir: join(dist, 'dashboard'),
    format: 'esm',
    tsconfig: 'dashboard/page/tsconfig.json',
    plugins: [separatePlot],
  })
  const encryption = 'client/encryption/io'
  const reader = await build({
    ...forBrowsers,
    entryPoints: ['reader-page.ts', 'reader-worker.ts', 'reader-page.html'].map(
      name => `${encryption}/${name}`,
    ),
    outdir: join(dist, encryption),
    format: 'iife',
  })
  return { page, reader }
}

if (import.meta.main)
  for (const { path, contents } of Object.values(await bundlePages()).flatMap(
    ({ outputFiles }) => outputFiles,
  )) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, contents)
  }
