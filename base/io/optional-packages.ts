// The large packages that not every user needs: the chain of a devnet, the runtime of functions, and the bundler.
//
// A checkout has them all, and the release archive has the runtime. Otherwise the first command that needs one lets npm
// install it, with the user's settings for registry and proxy. npm refuses a package that lacks the hash in
// pinned-packages.json, which `npm run lock` writes.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../fault.ts'
import { requireGlibc } from './c-library.ts'
import { cacheFolder } from './environment-variables.ts'
import pinnedPackages from './pinned-packages.json' with { type: 'json' }
import { thisPlatform } from './platform.ts'

/** The first name is that of the package that is used. `glibcMinor` is the newest version among its symbols. */
export const optionalPackages = {
  anvil: { names: [thisPlatform.anvilPackage], purpose: 'the chain of a devnet', glibcMinor: 35 },
  workerd: { names: [thisPlatform.workerdPackage], purpose: 'the function runtime', glibcMinor: 27 },
  esbuild: { names: ['esbuild', thisPlatform.esbuildPackage], purpose: 'the function bundler' },
} as const

type OptionalPackage = keyof typeof optionalPackages

export type Pins = Readonly<Record<string, { readonly version: string } | undefined>>

/** The field `packages` of a package-lock.json. */
type LockedPackages = { readonly '': object }

const pinned: Pins = pinnedPackages
export const runtimeVersion = pinnedPackages['@cloudflare/workerd-linux-64'].version

/** A service cannot read the home folder of root. Unlike the folder of the program, this one outlasts an upgrade. */
export const systemFolder = '/usr/local/lib/inxt'
const userFolder = (): string => join(cacheFolder(), 'packages')
const installMs = 600_000
const npmFlags = `--prefix=. --ignore-scripts --no-audit --no-fund --no-update-notifier --prefer-offline
  --fetch-retries=0 --loglevel=error --global=false --dry-run=false --package-lock`.split(/\s+/)

function prefixIn(folder: string, which: OptionalPackage): string {
  return join(folder, `${which}-${pinned[optionalPackages[which].names[0]]?.version}-${process.arch}`)
}

/** A project that depends on this program may have another version of the package for other tools. */
function findPackage(which: OptionalPackage, folders = [systemFolder, userFolder()]): string | undefined {
  const [name] = optionalPackages[which].names
  const require = createRequire(import.meta.url)
  try {
    if (require(`${name}/package.json`).version === pinned[name]?.version)
      return dirname(require.resolve(`${name}/package.json`))
  } catch {
    // It was not installed with the program.
  }
  return folders.map(folder => join(prefixIn(folder, which), 'node_modules', name)).find(existsSync)
}

/** Returns the path of the program, or undefined if it is not installed. */
export function findProgram(which: 'anvil' | 'workerd'): string | undefined {
  const folder = findPackage(which)
  return folder && join(folder, 'bin', which + thisPlatform.programEnding)
}

/** Installs the package for this user unless it is there, and returns its folder. Fault tool/missing. */
export async function installPackage(which: OptionalPackage): Promise<string> {
  return findPackage(which) ?? install(which, userFolder())
}

/** Installs the package for all users unless it is there. It needs root. Fault tool/missing. */
export async function installForService(which: OptionalPackage): Promise<void> {
  if (findPackage(which, [systemFolder]) !== undefined) return
  const umask = process.umask(0o022)
  await install(which, systemFolder).finally(() => process.umask(umask))
}

async function install(which: OptionalPackage, folder: string): Promise<string> {
  const wanted = optionalPackages[which]
  const { names, purpose } = wanted
  if ('glibcMinor' in wanted) requireGlibc(purpose, wanted.glibcMinor)
  if (names.some(name => pinned[name] === undefined))
    throw new Fault('tool/missing', `${purpose} does not exist for ${process.platform} on ${process.arch}`)
  process.stderr.write(`  installing ${purpose} once: ${names[0]}@${pinned[names[0]]!.version}\n`)
  const prefix = prefixIn(folder, which)
  await installPinned(names, prefix)
  return join(prefix, 'node_modules', names[0])
}

/** Creates `prefix/node_modules`. Fault tool/missing. */
export function installPinned(names: readonly string[], prefix: string, pins = pinned): Promise<void> {
  const project = { dependencies: Object.fromEntries(names.map(name => [name, pins[name]?.version])) }
  const packages = Object.fromEntries(names.map(name => [`node_modules/${name}`, pins[name]]))
  return installLocked(names[0]!, { '': project, ...packages }, prefix)
}

/** Like `installPinned`, for packages that have dependencies. `what` names them in a fault. */
export async function installLocked(what: string, packages: LockedPackages, prefix: string): Promise<void> {
  await runNpm(packages, prefix).catch(cause => {
    const [reason, hint] = explain(cause, dirname(prefix))
    throw new Fault('tool/missing', `${what} cannot be installed: ${reason}`, {
      meaning: 'The package is large, so it is downloaded from the npm registry on first use.',
      hint: `${hint} Then run the command again.`,
      cause,
    })
  })
}

/** Returns the reason and the hint. */
function explain(
  { syscall, stderr, message }: NodeJS.ErrnoException & { stderr?: string },
  folder: string,
): [string, string] {
  const code = /^npm (?:error|ERR!) code (\w+)/m.exec(stderr ?? '')?.[1]
  const checkRegistry = 'Check `npm config get registry`.'
  if (syscall === 'spawn npm') return ['npm is not in PATH', 'Install npm.']
  if (syscall !== undefined) return [message, `Check that ${folder} can be written.`]
  if (code === 'EINTEGRITY') return ['the download does not have the expected hash', checkRegistry]
  if (/^E(AI_|NOTFOUND|NOTCACHED|CONN|NET|HOST|TIMEDOUT)/.test(code ?? ''))
    return [`the registry cannot be reached (${code})`, 'Go online, or give npm a proxy or a mirror.']
  return [(stderr?.trim() || message).split('\n').slice(0, 3).join('\n'), checkRegistry]
}

/** Installs into a folder that is renamed when complete, so an interrupted installation is never used. */
async function runNpm(packages: LockedPackages, prefix: string): Promise<void> {
  await mkdir(dirname(prefix), { recursive: true })
  const draft = await mkdtemp(`${prefix}-draft-`)
  try {
    await writeFile(join(draft, 'package.json'), JSON.stringify(packages['']))
    await writeFile(join(draft, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages }))
    const args = ['npm', 'ci', ...npmFlags]
    const [program, ...rest] = thisPlatform.needsShellForNpm ? [args.join(' ')] : args
    await promisify(execFile)(program!, rest, {
      cwd: draft,
      shell: thisPlatform.needsShellForNpm,
      timeout: installMs,
    })
    await chmod(draft, 0o755)
    await rename(draft, prefix).catch(error => {
      // Another command may have been faster.
      if (!existsSync(prefix)) throw error
    })
  } finally {
    await rm(draft, { recursive: true, force: true })
  }
}
