// The commands that install a project's generator and dependencies, as root in Debian's image of Node.js.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { promisify } from 'node:util'
import { pipPackages, requirementsWith } from '../project/generators/python-generators.ts'
import { textOf } from '../project/generators/settings.ts'
import { packageManagerOf } from '../project/package-manager.ts'
import { foldersUpToRepository } from '../project/repository.ts'
import { nodeImageFor } from './node-version.ts'
import { apt, requirePlain } from './workflow-text.ts'

export interface BuildNeeds {
  /** Absolute folder in which the commands run. */
  readonly home: string
  /** Absolute folder in which the build runs. */
  readonly base: string
  /** Name of the generator and the build command, in which the tools are looked for. */
  readonly description: string
  /** Variables of the build, which may pin a version, as HUGO_VERSION does at Netlify. */
  readonly variables: Readonly<Record<string, string>>
}

export interface Installation {
  readonly image: string
  readonly commands: string[]
  readonly notes: string[]
}

const pip = 'pip install --break-system-packages --ignore-installed'
const releases = {
  hugo: {
    versionArg: 'version',
    fallback: '0.147.0',
    url: (version: string) =>
      `https://github.com/gohugoio/hugo/releases/download/v${version}/hugo_extended_${version}_Linux-64bit.tar.gz`,
  },
  mdbook: {
    versionArg: '--version',
    fallback: '0.4.52',
    url: (version: string) =>
      `https://github.com/rust-lang/mdBook/releases/download/v${version}/` +
      `mdbook-v${version}-x86_64-unknown-linux-gnu.tar.gz`,
  },
  zola: {
    versionArg: '--version',
    fallback: '0.22.1',
    url: (version: string) =>
      `https://github.com/getzola/zola/releases/download/v${version}/zola-v${version}-x86_64-unknown-linux-gnu.tar.gz`,
  },
}

/** The last major versions of pnpm that keep each format of the lock file. */
const pnpmForLockFile: Readonly<Record<string, string>> = { 5: '7', 6: '8' }
/** Later versions fail on the install scripts of packages that a project has not approved. */
const pnpmFallback = '10'

const versionIn = (text = ''): string | undefined => /\d+\.\d+\.\d+/.exec(text)?.[0]

export async function installCommands(needs: BuildNeeds): Promise<Installation> {
  const uses = (tool: string): boolean => needs.description.toLowerCase().split(/\W+/).includes(tool)
  const commands: string[] = []
  const notes: string[] = []
  for (const [tool, { versionArg, fallback, url }] of Object.entries(releases)) {
    if (!uses(tool)) continue
    const version =
      versionIn(needs.variables[`${tool.toUpperCase()}_VERSION`]) ??
      (await installedVersion(tool, versionArg))
    if (version === undefined)
      notes.push(`${tool} is not installed here, so the workflow uses version ${fallback}`)
    commands.push(`curl -fsSL ${url(version ?? fallback)} | tar -xz -C /usr/local/bin ${tool}`)
  }
  if (uses('hugo') && folderWith(needs, 'go.mod') !== undefined) commands.push(apt('golang-go'))
  if (uses('jekyll') || uses('bundle')) commands.push(apt('ruby-dev bundler'), gemCommand(needs))
  const pythonTool = ['mkdocs', 'sphinx', 'pelican'].find(uses)
  if (pythonTool !== undefined) {
    const listed = pythonCommands(needs, pythonTool)
    if (listed === undefined)
      notes.push(`no requirements file names ${pythonTool}: add the site's theme and plugins to the workflow`)
    commands.push(apt('python3-pip'), ...(listed ?? [`${pip} ${pipPackages(pythonTool)}`]))
  }
  const { image, note } = nodeImageFor(needs.base, needs.variables['NODE_VERSION'])
  if (note !== undefined) notes.push(note)
  return { image, commands: [...commands, ...(await nodeCommands(needs))], notes }
}

function gemCommand(needs: BuildNeeds): string {
  const folder = folderWith(needs, 'Gemfile')
  return folder === undefined
    ? 'gem install --no-document github-pages'
    : inFolder(needs, folder, 'bundle install')
}

function pythonCommands(needs: BuildNeeds, tool: string): string[] | undefined {
  const list = requirementsWith(needs.base, tool)
  if (list?.endsWith('.txt')) return [`${pip} -r ${quotedPath(needs, list)}`]
  const folder = folderWith(needs, 'uv.lock')
  if (folder === undefined) return undefined
  const exportList = 'uv export -q --frozen --all-groups --all-extras --no-hashes -o /tmp/requirements.txt'
  return [`${pip} uv`, inFolder(needs, folder, `${exportList} && ${pip} -r /tmp/requirements.txt`)]
}

async function nodeCommands(needs: BuildNeeds): Promise<string[]> {
  if (folderWith(needs, 'package.json') === undefined) return []
  const { name, folder, install } = packageManagerOf(needs.base)
  const withTool = (tool: string) => [`npm install -g --force ${tool}`, inFolder(needs, folder, install)]
  if (name === 'npm') return [inFolder(needs, folder, install)]
  if (name === 'bun') return withTool(name)
  if (name === 'pnpm' && !/"packageManager"\s*:\s*"pnpm@/.test(textOf(join(folder, 'package.json'))))
    return withTool(`pnpm@${await pnpmVersion(needs, folder)}`)
  // Corepack provides the version that the project declares.
  return withTool('corepack')
}

async function pnpmVersion({ variables }: BuildNeeds, folder: string): Promise<string> {
  const format = /^lockfileVersion: ['"]?(\d+)/m.exec(textOf(join(folder, 'pnpm-lock.yaml')))?.[1] ?? ''
  return (
    /^\d[\d.]*$/.exec(variables['PNPM_VERSION'] ?? '')?.[0] ??
    /packageManager"?: "?pnpm@([\d.]+)/.exec(textOf(join(folder, 'node_modules', '.modules.yaml')))?.[1] ??
    pnpmForLockFile[format] ??
    (await installedVersion('pnpm', '--version')) ??
    pnpmFallback
  )
}

function folderWith({ base }: BuildNeeds, file: string): string | undefined {
  return foldersUpToRepository(base).find(folder => existsSync(join(folder, file)))
}

function inFolder(needs: BuildNeeds, folder: string, command: string): string {
  return folder === needs.home ? command : `(cd ${quotedPath(needs, folder)} && ${command})`
}

function quotedPath({ home }: BuildNeeds, path: string): string {
  const text = relative(home, path).replaceAll(sep, '/')
  requirePlain(text)
  return `'./${text}'`
}

async function installedVersion(tool: string, versionArg: string): Promise<string | undefined> {
  const ran = await promisify(execFile)(tool, [versionArg], { timeout: 10_000 }).catch(() => undefined)
  return versionIn(ran?.stdout)
}
