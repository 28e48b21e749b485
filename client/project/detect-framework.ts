// Recognises the framework of a project, with the library that Netlify uses for this.

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { firstExisting, readConfig } from './config-files.ts'

export interface Framework {
  /** Id from @netlify/build-info, such as `svelte-kit`; undefined without a framework. */
  readonly id: string | undefined
  readonly name: string | undefined
  readonly build: string | undefined
  /** Output folder, unless an adapter chooses another. */
  readonly folder: string | undefined
  readonly packageName: string | undefined
  readonly packages: ReadonlySet<string>
  /** What the author must do before the project can be published. */
  readonly missingStep: string | undefined
}

export const openNextBuild = 'opennextjs-cloudflare build'
export const openNextStep =
  'Next.js needs the adapter OpenNext for its server. Add it: npx @opennextjs/cloudflare migrate'
const nextFiles = ['js', 'mjs', 'ts', 'mts'].map(ending => `next.config.${ending}`)
const names = v.optional(v.record(v.string(), v.unknown()), {})
const packageJson = v.object({
  name: v.optional(v.string()),
  scripts: names,
  dependencies: names,
  devDependencies: names,
})
const byFiles = [
  {
    id: 'hugo',
    name: 'Hugo',
    build: { command: 'hugo --minify', directory: 'public' },
    files: ['hugo.toml', 'hugo.yaml', 'hugo.yml', 'hugo.json', 'archetypes'],
  },
  {
    id: 'vite',
    name: 'Vite',
    build: { command: 'vite build', directory: 'dist' },
    files: ['js', 'mjs', 'ts', 'mts'].map(ending => `vite.config.${ending}`),
  },
]

/** Faults: config/invalid, config/unreadable. */
export async function detectFramework(root: string): Promise<Framework> {
  const hasPackage = existsSync(join(root, 'package.json'))
  const own = hasPackage ? await readConfig(root, 'package.json', packageJson) : v.parse(packageJson, {})
  const [{ Project }, { NodeFS, NoopLogger }] = await Promise.all([
    import('@netlify/build-info'),
    import('@netlify/build-info/node'),
  ])
  const files = new NodeFS()
  files.logger = new NoopLogger()
  // By default, the library would report its errors to Netlify.
  const project = new Project(files, root, root).setReportFn(() => {})
  await project.detectPackageManager()
  const packages = new Set(Object.keys({ ...own.dependencies, ...own.devDependencies }))
  // The library takes every config.json for that of Hugo, and every vite.config.js for that of several frameworks.
  const found = ((await project.detectFrameworksInPath(root)) ?? []).find(
    ({ id, configFiles, npmDependencies }) => {
      const usesVite = configFiles.some(file => file.startsWith('vite.config.'))
      return id !== 'hugo' && (!usesVite || npmDependencies.some(name => packages.has(name)))
    },
  )
  const framework = found ?? byFiles.find(({ files }) => firstExisting(root, files) !== undefined)
  const script = project.getNpmScriptCommand('build')
  // A library for servers, such as Hono, has no build of its own.
  const hasBuild = framework !== undefined && ![script, 'npm run build'].includes(framework.build.command)
  const text = `${own.scripts['build']}`
  const hasOpenNext = packages.has('@opennextjs/cloudflare')
  const usual = 'build' in own.scripts ? script : hasBuild ? framework.build.command : undefined
  // Wrangler runs later in any case, and then without a network.
  const isOnlyWrangler = /^wrangler (build|deploy)[\w -]*$/.test(text)
  const needsAdapter = framework?.id === 'next' && !hasOpenNext && !isNextExport(root, text)
  return {
    missingStep: needsAdapter && !packages.has('@cloudflare/next-on-pages') ? openNextStep : undefined,
    id: framework?.id,
    name: framework?.name,
    build: hasOpenNext && !text.includes(openNextBuild) ? openNextBuild : isOnlyWrangler ? undefined : usual,
    folder: hasBuild ? framework.build.directory.replace(/\/$/, '') : undefined,
    packageName: own.name,
    packages,
  }
}

function isNextExport(root: string, buildScript: string): boolean {
  const file = firstExisting(root, nextFiles)
  const config = file === undefined ? '' : readFileSync(join(root, file), 'utf8')
  return /["'`]export["'`]/.test(config) || buildScript.includes('next export')
}
