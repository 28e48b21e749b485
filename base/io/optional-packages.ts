// The large packages that not every user needs: the chain of a devnet, the runtime of functions, and the bundler.
//
// npm installs them with this program on Linux, where edges run. Elsewhere, and after `--omit=optional`, the first
// command that needs one installs it into the user's cache folder.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../fault.ts'
import { cacheFolder } from './environment-variables.ts'
import { thisPlatform } from './platform.ts'

/** A test compares the versions with those in package.json. */
export const optionalPackages = {
  anvil: { name: thisPlatform.anvilPackage, version: '1.7.1', purpose: 'the chain of a devnet' },
  workerd: {
    name: thisPlatform.workerdPackage,
    version: '1.20261211.1',
    purpose: 'the runtime of functions',
  },
  esbuild: { name: 'esbuild', version: '0.28.2', purpose: 'the bundler of functions' },
} as const

type OptionalPackage = keyof typeof optionalPackages

const installMs = 600_000

const prefixOf = (which: OptionalPackage): string =>
  join(cacheFolder(), 'packages', `${which}-${optionalPackages[which].version}-${process.arch}`)

/** Returns the folder of the package, or undefined if it is not installed. */
export function findPackage(which: OptionalPackage): string | undefined {
  const { name } = optionalPackages[which]
  try {
    return dirname(createRequire(import.meta.url).resolve(`${name}/package.json`))
  } catch {
    const cached = join(prefixOf(which), 'node_modules', name)
    return existsSync(cached) ? cached : undefined
  }
}

/** Returns the path of the program, or undefined if it is not installed. */
export function findProgram(which: 'anvil' | 'workerd'): string | undefined {
  const folder = findPackage(which)
  return folder && join(folder, 'bin', which + thisPlatform.programEnding)
}

/** Installs the package unless it is there, and returns its folder. Fault tool/missing. */
export async function installPackage(which: OptionalPackage): Promise<string> {
  const found = findPackage(which)
  if (found !== undefined) return found
  const { name, version, purpose } = optionalPackages[which]
  process.stderr.write(`  installing ${purpose} once: ${name}@${version}\n`)
  try {
    await install(`${name}@${version}`, prefixOf(which))
  } catch (cause) {
    const { stderr, message } = cause as Error & { stderr?: string }
    const reason = (stderr?.trim() || message).split('\n').slice(0, 3).join('\n')
    throw new Fault('tool/missing', `${purpose} is missing, and npm cannot install ${name}:\n${reason}`, {
      hint: 'Check that npm reaches its registry, and run the command again.',
      cause,
    })
  }
  return findPackage(which)!
}

/** The folder gets its name when it is complete, so an interrupted installation is never used. */
async function install(specifier: string, prefix: string): Promise<void> {
  await mkdir(dirname(prefix), { recursive: true })
  const draft = await mkdtemp(`${prefix}-draft-`)
  try {
    await writeFile(join(draft, 'package.json'), '{}')
    const flags =
      '--prefix=. --include=optional --ignore-scripts --no-audit --no-fund --force --loglevel=error'
    const command = `npm install ${flags} ${specifier}`
    const [program, ...words] = thisPlatform.needsShellForNpm ? [command] : command.split(' ')
    await promisify(execFile)(program!, words, {
      cwd: draft,
      shell: thisPlatform.needsShellForNpm,
      timeout: installMs,
    })
    // Another command may have been faster.
    if (!existsSync(prefix)) await rename(draft, prefix)
  } finally {
    await rm(draft, { recursive: true, force: true })
  }
}
