// Recognises the framework of a project. The library that Netlify uses for this finds those that `generators/` lacks.

import { existsSync, readFileSync } from 'node:fs'
import { join, posix, resolve } from 'node:path'
import * as v from 'valibot'
import { firstExisting, readConfig } from './config-files.ts'
import { findGenerator } from './generators/find-generator.ts'
import type { Generator } from './generators/generator.ts'
import { viteFiles } from './generators/node-generators.ts'
import { findCall, findScript, outputOption, type Scripts } from './generators/scripts.ts'
import { packageManagerOf } from './package-manager.ts'

export interface Framework {
  /** Id from @netlify/build-info, such as `svelte-kit`; undefined without a framework. */
  readonly id: string | undefined
  readonly name: string | undefined
  readonly build: string | undefined
  /** Output folder, unless an adapter chooses another. */
  readonly folder: string | undefined
  readonly packageName: string | undefined
  readonly packages: ReadonlySet<string>
  readonly scripts: Scripts
  readonly generator: Generator | undefined
  /** False also for a tool that builds libraries as well. */
  readonly isSite: boolean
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
const plainVite = { id: 'vite', name: 'Vite', build: { command: 'vite build', directory: 'dist' } }
/** The library finds these by the name of a file that other programs have too. */
const unreliable = ['hugo', 'zola', 'jekyll']
/** Packages that a generator's project or a library may depend on, without being built by them. */
const inconclusive =
  'astro docusaurus eleventy grunt gulp hono parcel solid-js svelte tanstack-router vite vitepress vue'.split(
    ' ',
  )

/** Generators whose files often lie beside those of an application. */
const forDocumentation = ['vitepress', 'mkdocs', 'sphinx', 'mdbook']
const pageFolders = ['src', 'public', 'dist', 'build', 'out', 'www']

/** What the configuration of a host says about the build. */
export interface HostBuild {
  readonly command?: string | null | undefined
  readonly output?: string | null | undefined
  readonly hasServer?: boolean
}

/** Faults: config/invalid, config/unreadable. */
export async function detectFramework(root: string, host: HostBuild = {}): Promise<Framework> {
  const hasPackage = existsSync(join(root, 'package.json'))
  const own = hasPackage ? await readConfig(root, 'package.json', packageJson) : v.parse(packageJson, {})
  const packages = new Set(Object.keys({ ...own.dependencies, ...own.devDependencies }))
  const common = { packageName: own.name, packages, scripts: own.scripts }
  const runner = `${packageManagerOf(root).name} run`
  const generator = await findGenerator(root)
  const found = generator === undefined || hasPackage ? await askLibrary(root, packages) : undefined
  const isSite = found !== undefined && found.id !== generator?.id && !inconclusive.includes(found.id)
  if (generator !== undefined && !isSite && !documentsApplication(root, generator, own.scripts, host)) {
    const script = findScript(generator, own.scripts) ?? opaqueScript(generator, own.scripts)
    const build = script === undefined ? generator.command : `${runner} ${script}`
    const call = findCall(host.command ?? build, generator, own.scripts) ?? ''
    const folder = posix.join(outputOption(call, generator) ?? generator.output, '.')
    const { id, name } = generator
    return { ...common, id, name, build, folder, generator, isSite: true, missingStep: undefined }
  }
  const framework = found ?? (firstExisting(root, viteFiles) ? plainVite : undefined)
  const script = `${runner} build`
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
    ...common,
    generator: undefined,
    isSite,
  }
}

function documentsApplication(
  root: string,
  generator: Generator,
  scripts: Scripts,
  host: HostBuild,
): boolean {
  if (!forDocumentation.includes(generator.id)) return false
  if (findCall(host.command ?? `${scripts['build']}`, generator, scripts) !== undefined) return false
  if (host.output) return resolve(root, host.output) !== resolve(root, generator.output)
  if (host.hasServer) return true
  const hasPage = (folder: string): boolean =>
    resolve(root, folder) !== resolve(root, generator.output) && existsSync(join(root, folder, 'index.html'))
  if ('build' in scripts) return pageFolders.some(hasPage)
  // Elsewhere, such a page is more likely left from an earlier build of the documentation.
  const isHosted =
    firstExisting(root, ['vercel.json', 'vercel.toml', 'netlify.toml', 'functions']) !== undefined
  return isHosted && ['.', ...pageFolders].some(hasPage)
}

/** A script may run the generator through a program of its own. Beside documentation, it builds the product. */
function opaqueScript({ id, installHint }: Generator, scripts: Scripts): string | undefined {
  if (!('build' in scripts) || forDocumentation.includes(id)) return undefined
  const isFromNpm = installHint === undefined
  return isFromNpm || /\b(gulp|grunt|make|node|sh|bash|hugo|zola|jekyll)\b/.test(`${scripts['build']}`)
    ? 'build'
    : undefined
}

async function askLibrary(root: string, packages: ReadonlySet<string>) {
  const [{ Project }, { NodeFS, NoopLogger }] = await Promise.all([
    import('@netlify/build-info'),
    import('@netlify/build-info/node'),
  ])
  const files = new NodeFS()
  files.logger = new NoopLogger()
  // By default, the library would report its errors to Netlify.
  const project = new Project(files, root, root).setReportFn(() => {})
  await project.detectPackageManager()
  const found = (await project.detectFrameworksInPath(root)) ?? []
  // The library takes every vite.config.js for that of several frameworks.
  return found.find(({ id, configFiles, npmDependencies }) => {
    const isAmbiguous = configFiles.some(file => file.startsWith('vite.config.'))
    return !unreliable.includes(id) && (!isAmbiguous || npmDependencies.some(name => packages.has(name)))
  })
}

function isNextExport(root: string, buildScript: string): boolean {
  const file = firstExisting(root, nextFiles)
  const config = file === undefined ? '' : readFileSync(join(root, file), 'utf8')
  return /["'`]export["'`]/.test(config) || buildScript.includes('next export')
}
