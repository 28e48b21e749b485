// An owner of sites, who runs `inxt publish` on a machine of one region.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { OpenNetwork } from '../../bed/open-network.ts'
import { passphrase } from '../../bed/public-chain.ts'
import { startCommandProcess } from '../../e2e/command-process.ts'
import { commandsIn } from '../../manual/commands-in.ts'
import { type SiteFile, writeSite } from '../sites.ts'

export interface Site {
  readonly name: string
  /** Newest version whose publication has begun. Versions count from 1. */
  attempted: number
  /** Newest version whose publication has succeeded; 0 before the first. */
  confirmed: number
  /** Root of the confirmed version. */
  root?: string
  /** Steps of its publication that took at least two seconds, as the command printed them. */
  slowSteps?: readonly string[]
}

export const fileSizes: Readonly<Record<string, number>> = {
  'index.html': 2000,
  'style.css': 1000,
  'app.js': 4000,
  'images/logo.png': 20_000,
}

/** Returns bytes that differ for every site, version and path. */
export function contentOf(name: string, version: number, path: string): Buffer {
  const hash = createHash('shake128', { outputLength: fileSizes[path]! / 2 })
  return Buffer.from(hash.update(`${name} ${version} ${path}`).digest('hex'))
}

function slowStepsIn(output: string): string[] {
  return [...output.matchAll(/^ {2}[✔✖] (.+?) +([\d.]+) (s|min)$/gm)]
    .filter(([, , number, unit]) => unit === 'min' || Number(number) >= 2)
    .map(([, title, number, unit]) => `${number} ${unit}: ${title}`)
}

export interface Publisher {
  readonly account: string
  /** Adds the network with the commands of the guide. */
  addNetwork(): Promise<void>
  /** Runs a command with the wallet, and returns its output. */
  run(words: readonly string[]): Promise<string>
  /** Returns the output of `inxt doctor` for a site. */
  doctor(name: string): Promise<string>
  /** Publishes the next version, and returns the output of the command if it fails. `edges` is for `--edges`. */
  publish(site: Site, more?: readonly SiteFile[], edges?: string): Promise<string | undefined>
}

export async function addPublisher(
  network: OpenNetwork,
  machine: number,
  stack: AsyncDisposableStack,
): Promise<Publisher> {
  const home = join(network.folder, `home-${machine}`)
  const wallet = join(home, 'wallet.json')
  await mkdir(home)
  const commands = startCommandProcess(network.inside(machine))
  stack.defer(() => commands.stop())
  const env = {
    HOME: home,
    XDG_CONFIG_HOME: home,
    XDG_CACHE_HOME: home,
    INXT_PASSPHRASE: passphrase,
    NO_COLOR: '1',
  }
  return {
    account: await network.chain.addWallet(wallet),
    async addNetwork() {
      for (const line of await commandsIn('open-networks/publishing.md', 'Publishing to an open network')) {
        if (!line.startsWith('inxt ')) continue
        const { code, stderr } = await commands.run(line.split(' ').slice(1), env)
        assert.equal(code, 0, `${line}: ${stderr}`)
      }
    },
    async run(words) {
      const own = words.includes('--wallet') ? [] : ['--wallet', wallet]
      const { code, stdout, stderr } = await commands.run([...words, ...own], env)
      assert.equal(code, 0, stdout + stderr)
      return stdout
    },
    doctor: async name => (await commands.run(['doctor', name, '--roots', network.world.root], env)).stdout,
    async publish(site, more = [], edges) {
      const { name } = site
      const version = ++site.attempted
      const files = Object.keys(fileSizes).map(path => ({ path, bytes: contentOf(name, version, path) }))
      const folder = await writeSite({ name, files: [...files, ...more] }, home)
      const words = ['publish', folder, name, '--wallet', wallet, '--yes', '--verbose']
      if (edges !== undefined) words.push('--edges', edges)
      const { code, stdout, stderr } = await commands.run(words, env)
      if (code !== 0) return stdout + stderr
      site.confirmed = version
      site.root = /bafy\w{50,}/.exec(stdout)![0]
      site.slowSteps = slowStepsIn(stdout)
      return undefined
    },
  }
}
