// The commands that install a project's generator and dependencies, as root in Debian's image of Node.js.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { promisify } from 'node:util'
import { requirementsWith } from '../project/generators/python-generators.ts'
import { packageManagerOf } from '../project/package-manager.ts'
import { foldersUpToRepository } from '../project/repository.ts'
import { requirePlain } from './workflow-text.ts'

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
  if (uses('jekyll') || uses('bundle')) commands.push(apt('ruby-dev bundler'), gemCommand(needs))
  const pythonTool = ['mkdocs', 'sphinx'].find(uses)
  if (pythonTool !== undefined) {
    const listed = pythonCommands(needs, pythonTool)
    if (listed === undefined)
      notes.push(`no requirements file names ${pythonTool}: add the site's theme and plugins to the workflow`)
    commands.push(apt('python3-pip'), ...(listed ?? [`${pip} ${pythonTool}`]))
  }
  return { commands: [...commands, ...nodeCommands(needs)], notes }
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

function nodeCommands(needs: BuildNeeds): string[] {
  if (folderWith(needs, 'package.json') === undefined) return []
  const { name, folder, install } = packageManagerOf(needs.base)
  // Corepack provides the version of pnpm or Yarn that the project declares.
  const manager = name === 'npm' ? [] : [`npm install -g --force ${name === 'bun' ? name : 'corepack'}`]
  return [...manager, inFolder(needs, folder, install)]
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
