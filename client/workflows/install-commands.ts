// The commands that install a project's generator and dependencies, as root in Debian's image of Node.js.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import { promisify } from 'node:util'

export interface BuildNeeds {
  readonly root: string
  /** Folders that may list dependencies, relative to `root`, the nearest to the site first. */
  readonly folders: readonly string[]
  /** Name of the generator and the build command, in which the tools are looked for. */
  readonly description: string
  /** Variables of the build, which may pin a version, as HUGO_VERSION does at Netlify. */
  readonly variables: Readonly<Record<string, string>>
}

export interface Installation {
  readonly commands: string[]
  readonly notes: string[]
}

const corepack = 'npm install -g --force corepack'
const nodeInstallers = {
  'pnpm-lock.yaml': `${corepack} && pnpm install --frozen-lockfile`,
  'yarn.lock': `${corepack} && yarn install --frozen-lockfile`,
  'bun.lock': 'npm install -g bun && bun install --frozen-lockfile',
  'bun.lockb': 'npm install -g bun && bun install --frozen-lockfile',
  'package-lock.json': 'npm ci',
  'package.json': 'npm install',
}
const pip = 'pip install --break-system-packages --ignore-installed'
const pythonInstallers = {
  'uv.lock': `${pip} uv && uv export --frozen --all-groups --no-hashes -q -o /tmp/requirements.txt && ${pip} -r /tmp/requirements.txt`,
  ...Object.fromEntries(
    [
      'docs/requirements.txt',
      'doc/requirements.txt',
      'requirements-docs.txt',
      'requirements/docs.txt',
      'requirements.txt',
    ].map(file => [file, `${pip} -r ${file}`]),
  ),
}
const releases = {
  hugo: {
    versionArg: 'version',
    fallback: '0.147.0',
    url: (version: string) =>
      `https://github.com/gohugoio/hugo/releases/download/v${version}/hugo_extended_${version}_Linux-64bit.tar.gz`,
  },
  zola: {
    versionArg: '--version',
    fallback: '0.22.1',
    url: (version: string) =>
      `https://github.com/getzola/zola/releases/download/v${version}/zola-v${version}-x86_64-unknown-linux-gnu.tar.gz`,
  },
}

const apt = (packages: string): string =>
  `apt-get update -q && apt-get install -qy --no-install-recommends ${packages}`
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
  if (uses('jekyll') || uses('bundle')) {
    const bundle = firstInstaller(needs, { Gemfile: 'bundle install' })
    if (bundle === undefined)
      notes.push("there is no Gemfile: add the site's theme and plugins to the workflow")
    commands.push(...(bundle === undefined ? [apt('jekyll')] : [apt('ruby-dev bundler'), bundle]))
  }
  const pythonTool = ['mkdocs', 'sphinx'].find(uses)
  if (pythonTool !== undefined) {
    const listed = firstInstaller(needs, pythonInstallers)
    if (listed === undefined)
      notes.push("there is no requirements.txt: add the site's theme and plugins to the workflow")
    commands.push(apt('python3-pip'), listed ?? `${pip} ${pythonTool}`)
  }
  const packages = firstInstaller(needs, nodeInstallers)
  if (packages !== undefined) commands.push(packages)
  return { commands, notes }
}

function folderWith({ root, folders }: BuildNeeds, file: string): string | undefined {
  return folders.find(folder => existsSync(join(root, folder, file)))
}

/** Prefers the nearest folder. A package without a lock file belongs to the workspace that has one. */
function firstInstaller(needs: BuildNeeds, installers: Readonly<Record<string, string>>): string | undefined {
  const found = needs.folders.flatMap(folder =>
    Object.entries(installers)
      .filter(([file]) => existsSync(join(needs.root, folder, file)))
      .map(([file, command]) => ({ folder: posix.normalize(folder), file, command })),
  )
  const best = found.find(({ file }) => file !== 'package.json') ?? found[0]
  if (best === undefined) return undefined
  return best.folder === '.' ? best.command : `(cd './${best.folder}' && ${best.command})`
}

async function installedVersion(tool: string, versionArg: string): Promise<string | undefined> {
  const ran = await promisify(execFile)(tool, [versionArg], { timeout: 10_000 }).catch(() => undefined)
  return versionIn(ran?.stdout)
}
