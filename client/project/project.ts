// A project as its author has written it for a framework or another host, and the site that it becomes.
//
// Nothing is written into the project. What a site needs beside the files of the build is generated in memory.

import { existsSync, globSync, realpathSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { utf8 } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { requireFolder } from '../../content/io/scan-folder.ts'
import { environmentFile, previews, topLevel } from '../../edge/sites/environment-file.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import type { FormerHost } from '../gate/lost-protection.ts'
import { recordedEnvironment } from './build-record.ts'
import {
  type Deployment,
  netlifyVariables,
  pagesVariables,
  vercelVariables,
  workerVariables,
} from './build-variables.ts'
import { addCloudflare, hasPagesWorker, pagesFunctionsOf } from './cloudflare.ts'
import { firstExisting, repeatedKeyNotes } from './config-files.ts'
import { detectFramework, type Framework } from './detect-framework.ts'
import {
  builtFolders,
  findOutput,
  finishedFolder,
  type Hosts,
  hostBuildOf,
  unexpectedOutput,
} from './find-output.ts'
import { addFormerBasePath } from './former-base-path.ts'
import { addApplicationFallback, addServer, adviceFor } from './framework-output.ts'
import type { Generator } from './generators/generator.ts'
import { gitBranch } from './git-source.ts'
import { addHashedNames } from './hashed-names.ts'
import { cloudflareScript, vercelFiles, vercelIgnoreFiles, wranglerFiles } from './host-files.ts'
import { addNetlify, netlifyFile, netlifyFolder, readNetlify } from './netlify.ts'
import { projectFileName } from './project-file.ts'
import { foldersUpFrom } from './repository.ts'
import { findWrangler } from './run-wrangler.ts'
import { pathWithin, SiteDraft, type Unsupported } from './site-draft.ts'
import { addVercel, applyVercelIgnore, readVercel, vercelFilesIn, vercelScript } from './vercel.ts'
import { addWebFunctions, type WebFunctions } from './web-functions.ts'
import { isRestricted } from './worker-routes.ts'
import { checkWrangler, readWrangler, redirectFile, type Wrangler } from './wrangler-config.ts'

export interface ProjectSite extends Pick<SelectionOptions, 'generated' | 'omitted' | 'bundled'>, FormerHost {
  readonly folder: string
  readonly notes: readonly string[]
  readonly unsupported: readonly Unsupported[]
}

/** What a project is built for. */
export interface BuildTarget {
  /** Wrangler or Vercel environment, or Netlify context. */
  readonly env?: string | undefined
  /** Environment of the live site, and the default for `env`. */
  readonly liveEnv?: string | undefined
  /** `url` of the project file. Without it, a generator keeps its configured address. */
  readonly url?: string | undefined
  readonly isPreview?: boolean | undefined
  /** Whether `inxt dev` serves the output, and builds it after each change. */
  readonly isWatched?: boolean
  /** Netlify has a context for each branch. The default is the branch of git. */
  readonly branch?: string | undefined
  /**
   * Real path inside the project that may run its installed tools. Any other project may be untrusted, such as the
   * build of a pull request.
   */
  readonly toolsOf?: string | undefined
}

export interface BuildStep {
  /** Shell command, run in the project root. */
  readonly command: string
  /** Environment variables for the build, unless already set. */
  readonly variables: Readonly<Record<string, string>>
  /** Folders with package binaries, nearest first. */
  readonly toolFolders: readonly string[]
}

const hostFiles = [
  ...wranglerFiles,
  redirectFile,
  cloudflareScript,
  netlifyFile,
  ...vercelFiles,
  ...vercelIgnoreFiles,
]
/** Files excluded from a site in the project's own folder. */
const toolFiles = [
  projectFileName,
  'package.json',
  'package-lock.json',
  'yarn.lock',
  'pnpm-lock.yaml',
  'tsconfig.json',
]

/**
 * For a project that names no output. A bare `functions/` two levels up may be unrelated, and must not be uploaded.
 * Wrangler uses `functions/` of the working folder, and leaving out a middleware could open the files behind it.
 */
function hasFunctionsFor(root: string, folder: string): boolean {
  const isRelated =
    [dirname(folder), resolve()].includes(root) ||
    firstExisting(root, [...hostFiles, ...toolFiles, '.git']) !== undefined
  return pagesFunctionsOf(root).some(path => isRelated || basename(path).startsWith('_middleware.'))
}

export const hasHostFile = (folder: string): boolean => firstExisting(folder, hostFiles) !== undefined

export class Project {
  readonly root: string
  readonly target: BuildTarget
  readonly framework: Framework
  /** Set once this process has built the project. */
  isFresh = false
  readonly #hosts: Hosts

  private constructor(root: string, target: BuildTarget, framework: Framework, hosts: Hosts) {
    this.root = root
    this.target = target
    this.framework = framework
    this.#hosts = hosts
  }

  /** A project with files for several hosts is read as one for the first. Faults: config/invalid, config/unreadable. */
  static async open(folder: string, wanted: BuildTarget = {}): Promise<Project> {
    const root = requireFolder(folder)
    // Wrangler's environment has the bindings too, and previews get other variables from it.
    const isLeftOut =
      wanted.isPreview && wanted.liveEnv === 'production' && !firstExisting(root, wranglerFiles)
    const target = { ...wanted, env: wanted.env ?? (isLeftOut ? undefined : wanted.liveEnv) }
    const wrangler = await readWrangler(root, { isBuilt: false, env: target.env })
    const isForCloudflare = wrangler !== undefined || pagesFunctionsOf(root).length > 0
    const context = target.env ?? (target.isPreview ? 'deploy-preview' : 'production')
    const hasContexts = !isForCloudflare && existsSync(join(root, netlifyFile))
    const branch = hasContexts ? (target.branch ?? (await gitBranch(root))) : undefined
    const netlify = isForCloudflare ? undefined : await readNetlify(root, context, branch)
    const vercel = isForCloudflare || netlify ? undefined : await readVercel(root)
    const script = vercel && (await vercelScript(root))
    const base = resolve(root, `./${netlify?.build.base ?? ''}`)
    const hosts = { wrangler, netlify, vercel, script }
    return new Project(root, target, await detectFramework(requireFolder(base), hostBuildOf(hosts)), hosts)
  }

  /** Returns the project that has `folder` as its root or as its output. Faults as those of `open`. */
  static async around(folder: string, target: BuildTarget = {}): Promise<Project | undefined> {
    const path = requireFolder(folder)
    if (existsSync(join(path, optionsFile))) return undefined
    // Builds write a wrangler.json among their files, too.
    for (const root of [dirname(path), dirname(dirname(path))]) {
      const isOutput = /^(dist|build|out|\.output|\.svelte-kit)\b/.test(pathWithin(root, path)!)
      const hasServer = firstExisting(root, ['functions', netlifyFolder]) !== undefined
      if (!hasHostFile(root) && !hasServer && !(isOutput && existsSync(join(root, 'package.json')))) continue
      const project = await Project.open(root, target)
      const output = findOutput(project, { ...project.#hosts, wrangler: await readWrangler(root) })
      if (output !== undefined && pathWithin(path, output) !== undefined) return project
      if (output === undefined && hasFunctionsFor(root, path)) return project
      // The script may name any folder, and a Worker that guards it.
      if (project.#hosts.wrangler?.file === cloudflareScript) return project
    }
    return hasHostFile(path) || hasPagesWorker(path) || pagesFunctionsOf(path).length > 0
      ? Project.open(path, target)
      : undefined
  }

  /** Description of the framework and host; undefined for prebuilt pages. */
  get kind(): string | undefined {
    const { wrangler, netlify, vercel } = this.#hosts
    const host = wrangler ? 'Cloudflare' : netlify ? 'Netlify' : vercel ? 'Vercel' : undefined
    const { name = host && 'A project' } = this.framework
    return host === undefined ? name : `${name} for ${host}`
  }

  /** Absolute paths of the files that show the `kind`. */
  get evidence(): string[] {
    const { id, generator } = this.framework
    const own = generator?.evidence ?? (id && firstExisting(this.base, ['package.json']))
    const host = firstExisting(this.root, hostFiles)
    return [own ? join(this.base, own) : [], host ? join(this.root, host) : []].flat()
  }

  /** What the author must do before the project can be published. */
  get missingStep(): string | undefined {
    return this.framework.missingStep
  }

  get name(): string {
    return this.#hosts.wrangler?.name ?? this.framework.packageName ?? basename(this.root)
  }

  /** Whether the project is for Cloudflare, Netlify or Vercel. */
  get hasHost(): boolean {
    return Object.values(this.#hosts).some(Boolean) || pagesFunctionsOf(this.root).length > 0
  }

  /** Absolute folder of the framework. */
  get base(): string {
    return resolve(this.root, `./${this.#hosts.netlify?.build.base ?? ''}`)
  }

  /** False for a folder that is more likely the root of a monorepo, or a library. */
  get hasSite(): boolean {
    const pages = ['.', 'src', 'public', 'dist', 'build', 'out'].map(folder => `${folder}/index.html`)
    const code = this.hasHost ? ['api', 'functions', netlifyFolder] : []
    const isConfigured = this.base !== this.root || Object.values(hostBuildOf(this.#hosts)).some(Boolean)
    return (
      isConfigured ||
      this.#hosts.wrangler?.file === cloudflareScript ||
      this.framework.isSite ||
      firstExisting(this.root, [...pages, 'src/pages', ...code]) !== undefined
    )
  }

  /** Whether a subfolder has the pages of this project. */
  isBuiltFrom(folder: string): boolean {
    const { netlify, vercel } = this.#hosts
    const output = netlify?.build.publish ?? vercel?.outputDirectory
    if (output && pathWithin(folder, join(this.root, output))) return true
    return [this.base, resolve(this.base, this.framework.generator?.sources ?? '')].includes(folder)
  }

  /** The generator, if the build tells it the address of the site. */
  get addressedGenerator(): Generator | undefined {
    const hasServer = this.#hosts.wrangler?.main !== undefined
    return this.target.url === undefined || hasServer ? undefined : this.framework.generator
  }

  get isWorker(): boolean {
    const { wrangler } = this.#hosts
    return wrangler !== undefined && wrangler.pages_build_output_dir === undefined
  }

  get build(): string | undefined {
    const { script } = this.#hosts
    const usual = this.#hasViteOnlyForTests ? undefined : this.framework.build
    const runner = /^(pnpm|yarn|bun) /.exec(usual ?? '')?.[1] ?? 'npm'
    const own = hostBuildOf(this.#hosts).command
    const command = own ?? (script === undefined ? usual : `${runner} run ${script}`)
    const folder = this.#workingFolder
    return (command && folder !== undefined ? `cd "${folder}" && ${command}` : command) || undefined
  }

  /** Vitest needs Vite, also in a Worker for which Vite has nothing to build. */
  get #hasViteOnlyForTests(): boolean {
    const { main, assets } = this.#hosts.wrangler ?? {}
    const { id, build, packages } = this.framework
    if (main === undefined || id !== 'vite' || build !== 'vite build') return false
    const isOutput = (path = ''): boolean => builtFolders.some(folder => path.split('/').includes(folder))
    const hasInput = packages.has('@cloudflare/vite-plugin') || existsSync(join(this.root, 'index.html'))
    return !hasInput && !isOutput(main) && !isOutput(assets?.directory)
  }

  /** Relative to the root; undefined for the root itself. */
  get #workingFolder(): string | undefined {
    const { wrangler, netlify } = this.#hosts
    const folder = wrangler?.build?.command ? wrangler.build.cwd : netlify?.build.base?.replace(/^\//, '')
    return folder === undefined || /^\.?\/?$/.test(folder) ? undefined : folder
  }

  /**
   * Returns the command for the target. `named` is that of `inxt.json`. It counts unless it only repeats what `inxt
   * init` has found for production. Faults as those of `open`.
   */
  async commandFor(named: string): Promise<string | undefined> {
    const { netlify, script } = this.#hosts
    if (script !== undefined && named === this.framework.build) return this.build
    if (netlify === undefined || named === this.build) return named
    const plain = [await Project.open(this.root), await Project.open(this.root, { branch: '' })]
    return plain.some(({ build }) => build === named) ? this.build : named
  }

  /** Without `deployment`, the build gets only the variables of the configuration. */
  buildStep(command: string, deployment?: Deployment): BuildStep {
    const { wrangler, netlify, vercel } = this.#hosts
    const isNuxtServer = this.framework.id === 'nuxt' && wrangler === undefined
    const all = {
      ...(isNuxtServer && { NITRO_PRESET: 'cloudflare_pages' }),
      ...(this.addressedGenerator?.id === 'jekyll' && { JEKYLL_ENV: 'production' }),
      ...(deployment && this.hasHost && this.#hostVariables(deployment)),
      ...(netlify?.build.environment ?? vercel?.build?.env),
    }
    const given = Object.entries(all).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, `${value}`]],
    )
    const folders = foldersUpFrom(resolve(this.root, this.#workingFolder ?? ''))
    const toolFolders = folders.map(folder => join(folder, 'node_modules', '.bin'))
    return { command, variables: Object.fromEntries(given), toolFolders }
  }

  #hostVariables(at: Deployment): Record<string, string | undefined> {
    const { netlify, vercel } = this.#hosts
    const { env, isPreview } = this.target
    if (netlify) return netlifyVariables(netlify.context, at, this.framework)
    if (vercel) return vercelVariables(env ?? (isPreview ? 'preview' : 'production'), at, this.framework)
    return this.isWorker ? workerVariables(env, at) : pagesVariables(at)
  }

  /** Returns the folder of the site if no configuration of a host or adapter decides it, and it is known by now. */
  fixedFolder(): string | undefined {
    const { id, folder, build } = this.framework
    if (Object.values(this.#hosts).some(Boolean) || id === 'svelte-kit' || id === 'nuxt') return undefined
    if (id === 'next') return 'out'
    return folder ?? (build === undefined ? finishedFolder(this) : undefined)
  }

  /**
   * Call it after the build. `named` is the folder that the user has named, if any. Faults: config/invalid,
   * config/unreadable, input/invalid, tool/missing.
   */
  async site(named?: string): Promise<ProjectSite> {
    const { root } = this
    const written = await readWrangler(root, this.target)
    // Wrangler's own development server answers every path, too.
    const wrangler = written && this.target.isWatched ? { ...written, workers_dev: true } : written
    const folder = this.#folderOf(wrangler, named)
    const environment = await this.#environmentOf(wrangler, folder)
    const draft = await SiteDraft.open(root, folder)
    const { netlify, vercel } = this.#hosts
    const isOwnLayout = draft.has(optionsFile)
    const functions = await this.#addRules(draft, true)
    if (!this.hasHost) addFormerBasePath(draft, this.addressedGenerator)
    if (!this.hasHost && firstExisting(root, vercelIgnoreFiles))
      await applyVercelIgnore(draft, this.build !== undefined)
    // Jekyll copies every file of the project.
    if (this.framework.id === 'jekyll') draft.omitted.push(`/${projectFileName}`)
    if (functions !== undefined) await addWebFunctions(draft, functions)
    const { toolsOf } = this.target
    const runsTools = toolsOf !== undefined && pathWithin(root, toolsOf) !== undefined
    if (
      toolsOf !== undefined &&
      !runsTools &&
      wrangler?.main !== undefined &&
      findWrangler(root) !== undefined
    )
      draft.notes.push(`the project's Wrangler bundles the Worker only if the command runs in ${root}`)
    if (!draft.has(optionsFile)) await addCloudflare(draft, wrangler, runsTools)
    if (!draft.has(optionsFile)) await addServer(draft, this.framework)
    if (!draft.has(optionsFile) && !(wrangler ?? netlify ?? vercel))
      addApplicationFallback(draft, this.framework)
    if (!isOwnLayout && [root, this.base].some(path => existsSync(join(path, optionsFile))))
      draft.notes.push(
        `${optionsFile} has no effect, because it is not in the published folder. ` +
          'Move it and functions/ to the files that the build copies, such as static/ or public/',
      )
    const isMisplaced = !draft.has(optionsFile) && existsSync(join(this.base, optionsFile))
    for (const middleware of isMisplaced ? globSync('functions/**/_middleware.*', { cwd: this.base }) : [])
      draft.lostProtections.push({
        name: middleware.replaceAll('\\', '/'),
        what: 'A middleware outside the published folder does not run',
        advice: `Move functions/ and ${optionsFile} to the files that the build copies.`,
      })
    if (toolsOf !== undefined && pathWithin(toolsOf, root))
      draft.unreadRules.push(...[netlifyFile, ...vercelFiles].map(file => join(toolsOf, file)))
    if (isOwnLayout && wrangler !== undefined)
      draft.notes.push(`${optionsFile} applies instead of ${wrangler.file}`)
    for (const file of [this.#hosts.wrangler?.file ?? [], vercel ? 'vercel.json' : []].flat())
      draft.notes.push(...(await repeatedKeyNotes(root, file)))
    const unread = [
      netlify ? [] : netlifyFile,
      vercel ? [] : vercelFilesIn(root),
      wrangler?.file === cloudflareScript ? [] : cloudflareScript,
      'now.json',
      'firebase.json',
      'staticwebapp.config.json',
    ]
    for (const file of unread.flat().filter(file => existsSync(join(root, file)) && !draft.has(file))) {
      draft.notes.push(`${file} is not read: its rules have no effect`)
      draft.unreadRules.push(join(root, file))
    }
    if (draft.generated.has(optionsFile)) for (const file of toolFiles) draft.omit(file)
    const builtFor = JSON.stringify({
      environment,
      isRestricted: (!isOwnLayout && isRestricted(wrangler)) || undefined,
    })
    if (builtFor !== '{}') draft.generated.set(environmentFile, utf8(builtFor))
    addHashedNames(draft, this.framework)
    await draft.finish()
    const { generated, omitted, bundled, notes, unsupported, lostProtections, unreadRules } = draft
    return {
      folder: relative('.', folder ?? root) || '.',
      generated,
      omitted,
      bundled,
      notes,
      unsupported,
      lostProtections,
      unreadRules,
    }
  }

  /** Returns the environment that the version records. */
  async #environmentOf(
    wrangler: Wrangler | undefined,
    folder: string | undefined,
  ): Promise<string | undefined> {
    if (this.target.isWatched) return undefined
    const built = await this.#requireEnvironment(wrangler, folder)
    if (!this.hasHost) return undefined
    if (this.isWorker)
      return built || (Object.keys(this.#hosts.wrangler!.env ?? {}).length > 0 ? topLevel : undefined)
    if (built === '') return this.isFresh && this.target.isPreview ? previews : undefined
    return built === 'production' ? undefined : built
  }

  /** Returns the environment of the build, or ''. Fault input/invalid if the command names another one. */
  async #requireEnvironment(wrangler: Wrangler | undefined, folder: string | undefined): Promise<string> {
    const { env = '', isPreview } = this.target
    // Where no environment is named, the project's own build command may choose one.
    if (this.isFresh && env === '') return wrangler?.builtFor ?? ''
    const builtFor = wrangler?.builtFor ?? (folder && (await recordedEnvironment(folder))) ?? env
    if (builtFor === env || (isPreview && env === '' && builtFor === previews)) return builtFor
    const what = env ? `not built for the environment ${env}` : `built for the environment ${builtFor}`
    const how = wrangler?.builtFor !== undefined && env ? `, with the variable CLOUDFLARE_ENV=${env}` : ''
    throw new Fault('input/invalid', `the project was ${what}`, {
      hint: `Build it again${how}, or name the environment of its build with --env.`,
    })
  }

  /** Returns what the configuration shows before the build. Faults: config/invalid, config/unreadable, tool/missing. */
  async refusals(): Promise<Pick<ProjectSite, 'unsupported'>> {
    const draft = await SiteDraft.open(this.root, undefined)
    await this.#addRules(draft, false)
    if (this.#hosts.wrangler !== undefined) checkWrangler(draft, this.#hosts.wrangler)
    return draft
  }

  async #addRules(draft: SiteDraft, isBuilt: boolean): Promise<WebFunctions | undefined> {
    const { netlify, vercel } = this.#hosts
    if (netlify !== undefined) return await addNetlify(draft, netlify, isBuilt)
    return vercel && (await addVercel(draft, vercel, this.build !== undefined))
  }

  /** Returns the absolute folder that a build writes, as far as it is known by now. `named` is as for `site`. */
  outputFolder(named?: string): string | undefined {
    try {
      return this.#folderOf(this.#hosts.wrangler, named)
    } catch (error) {
      withoutFault(error)
      return named === undefined ? findOutput(this, this.#hosts) : resolve(named)
    }
  }

  #folderOf(wrangler: Wrangler | undefined, named: string | undefined): string | undefined {
    const output = findOutput(this, { ...this.#hosts, wrangler })
    const given = named !== undefined && existsSync(named) ? realpathSync(named) : named && resolve(named)
    const isGuessed =
      this.framework.generator !== undefined && output !== undefined && (given ?? output) === output
    const written = isGuessed ? unexpectedOutput(this.base, output, performance.timeOrigin) : undefined
    if (written !== undefined) return realpathSync(written)
    const isHosted = (wrangler ?? this.#hosts.netlify ?? this.#hosts.vercel) !== undefined
    // The folder that contains the static files may contain the server as well.
    const containsOutput =
      given &&
      output &&
      pathWithin(given, output) &&
      // A script may move Angular's pages up from their subfolder.
      (this.framework.id !== 'angular' || !existsSync(join(given, 'index.html'))) &&
      (isHosted || given !== this.root || !(existsSync(join(given, 'index.html')) || hasPagesWorker(given)))
    if (given && !containsOutput && !(given === this.root && wrangler?.main)) return requireFolder(given)
    if (output === undefined && wrangler?.main !== undefined) return undefined
    if (output !== undefined && existsSync(output)) return realpathSync(output)
    const what =
      output === undefined
        ? 'the project has no folder with a site'
        : `${relative('.', output)} does not exist`
    const { id, generator } = this.framework
    const advice =
      id === undefined || generator !== undefined
        ? `If the site is in another folder, set "folder" in ${projectFileName}, which \`inxt init\` writes.`
        : adviceFor(this.framework)
    throw new Fault('input/invalid', what, {
      meaning: 'There is nothing to publish.',
      hint: this.build === undefined ? advice : `It is expected after \`${this.build}\`. ${advice}`,
    })
  }
}

/** Fault publish/unsupported. */
export function requireSupported({ unsupported }: Pick<ProjectSite, 'unsupported'>): void {
  if (unsupported.length === 0) return
  const lines = unsupported.map(({ what, advice }) => `edges cannot run ${what}. ${advice}`)
  throw new Fault('publish/unsupported', lines.join('\n'))
}
