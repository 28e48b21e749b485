// The rows of HTTP.

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { delay } from '../../base/io/clock.ts'
import { integerBelow, seededRandom, shuffle } from '../../base/random.ts'
import { stopProcess } from '../../test/harness/processes.ts'
import type { BrowserLoad } from './browser-client.ts'
import { originOf, startPeers, type Target } from './http-peers.ts'
import { balancerAddress, type MeasuredNetwork, ports, siteCount } from './measured-network.ts'
import type { Contender, Row } from './row.ts'
import { writeFilm, writeImages, writeTexts, zipfSequence } from './site-files.ts'
import { measuredRules } from './site-rules.ts'

/** Versions shared by the names of the row `sites`. Few, because a publication takes a second. */
const versionCount = 10
const videoMib = 512

type Drive = Contender['drive']

export class HttpRows {
  readonly #network: MeasuredNetwork
  readonly #random = seededRandom(1)
  readonly #done = new Map<string, Promise<unknown>>()

  constructor(network: MeasuredNetwork) {
    this.#network = network
  }

  rows(): Row[] {
    const images = () => this.#site('images', folder => writeImages(folder, 4000, this.#random))
    const film = () => this.#site('film', folder => writeFilm(folder, 1024))
    const thumbnails = () =>
      this.#site('thumbnails', folder =>
        writeImages(folder, 20_000, this.#random, random => 1000 + integerBelow(random, 3000)),
      )
    const texts = () => this.#texts()
    const items = Array.from({ length: 4000 }, (_, i) => `/api/items/${i}?page=${i % 7}`)
    return [
      this.#row('files', '4,000 files around 10 kB, Zipf 0.8, HTTP/2', async at =>
        this.#h2load(at, 'images', await images()),
      ),
      this.#afterStart(
        this.#row('start', '`files` in the first five seconds of load after a start', async at =>
          this.#h2load(at, 'images', await images()),
        ),
      ),
      this.#row('http1', 'the same over HTTP/1.1', async at =>
        this.#h2load(at, 'images', await images(), ['--h1', '-c4']),
      ),
      {
        name: 'rules',
        traffic: '`files` with 100 rules and 10,000 blocked addresses, beside a site without',
        peer: 'itself',
        prepare: async () => {
          const paths = await images()
          await this.#once('rules', async () => {
            await this.#network.publish(this.#folder('images'), 'guarded')
            await this.#network.addRules('guarded', measuredRules)
          })
          const at = this.#network
          const contender = (site: string) => ({ pid: at.pid, drive: this.#h2load(at, site, paths) })
          return { edge: contender('guarded'), peer: contender('images') }
        },
      },
      this.#row('disk', '16,000 such files, which the memory cannot hold', async at => {
        const paths = await this.#site('archive', folder => writeImages(folder, 16_000, this.#random))
        return this.#h2load(at, 'archive', paths)
      }),
      this.#afterStart(
        this.#row(
          'cold',
          '20,000 files of 1 to 4 kB, each once, as the first load after a start',
          async at => {
            const paths = shuffle(this.#random, await thumbnails())
            return () => this.#requestOnce(at, 'thumbnails', paths)
          },
        ),
      ),
      this.#row('ranges', 'ranges of 1 MiB at random places of a video of 512 MiB', at =>
        this.#ranges(at, 1024),
      ),
      this.#row('short-ranges', 'the same with 16 KiB', at => this.#ranges(at, 16)),
      this.#row('browser', 'text with br; header fields and cookies of a browser', async at =>
        this.#browser(
          at,
          (await texts()).map(path => [this.#host('texts'), path]),
        ),
      ),
      this.#row('revalidation', 'the same with If-None-Match', async at =>
        this.#browser(
          at,
          (await texts()).map(path => [this.#host('texts'), path]),
          { revalidates: true },
        ),
      ),
      {
        name: 'clients',
        traffic: '`browser` from 200,000 client addresses behind a load balancer, beside 100 addresses',
        peer: 'itself',
        prepare: async () => {
          const urls = (await texts()).map(path => [this.#host('texts'), path] as const)
          const contender = (clientCount: number): Contender => ({
            pid: this.#network.pid,
            drive: this.#browser(this.#network, urls, {
              balancer: { address: balancerAddress, clientCount },
            }),
          })
          const edge = contender(200_000)
          // The rounds begin with a full rate limiter.
          for (let answers = 0; answers < 200_000;) answers += await edge.drive(2)
          return { edge, peer: contender(100) }
        },
      },
      this.#row('sites', '1,000 sites of 20 files, as a browser', async at =>
        this.#browser(at, await this.#manySites()),
      ),
      this.#row('origin', 'uncacheable responses of 900 bytes through a rule', async at => {
        await this.#application()
        return this.#h2load(at, 'application', items)
      }),
      this.#row(
        'origin-hits',
        'the 4,000 files from the cache of an origin',
        async at => {
          await this.#application()
          // The first round would leave most rare files out of the cache.
          await this.#requestOnce(at, 'application', await images())
          return this.#h2load(at, 'application', await images())
        },
        // Caddy caches only with a plug-in.
        { hasCaddy: false },
      ),
      {
        ...this.#row(
          'function',
          'responses of a function, without its runtime; nginx as in `origin`',
          async at => {
            await this.#function()
            return this.#h2load(at, 'function', items)
          },
        ),
        omitsChildren: true,
      },
      this.#shieldRow(),
      this.#row('visits', 'a new TLS connection and one page', async at => {
        const [page] = await texts()
        return this.#repeated(() => h2load(at, ['-c100', '-n100', this.#url('texts', page!)]))
      }),
      this.#row('gigabyte', 'a file of 1 GB, HTTP/2', async at => {
        const url = this.#url('film', await film())
        return this.#repeated(() => h2load(at, ['-n1', url]))
      }),
      this.#row('plain', 'the same over HTTP/1.1 without TLS', async ({ address }) => {
        const url = `http://film.${this.#network.suffix}:${ports.http}${await film()}`
        const words = ['-c', '1', 'curl', '-sf', '-o', '/dev/null', '--connect-to', `::${address}:`, url]
        return this.#repeated(() => run('taskset', words).then(() => 1))
      }),
    ]
  }

  #row(
    name: string,
    traffic: string,
    driveOf: (at: Target) => Promise<Drive>,
    { hasCaddy = true } = {},
  ): Row {
    const contender = async (at: Target): Promise<Contender> => ({
      get pid() {
        return at.pid
      },
      drive: await driveOf(at),
    })
    return {
      name,
      traffic,
      peer: 'nginx',
      prepare: async () => {
        const { nginx, caddy } = await this.#once('peers', () => startPeers(this.#network))
        return {
          edge: await contender(this.#network),
          peer: await contender(nginx),
          ...(hasCaddy && { caddy: await contender(caddy) }),
        }
      },
    }
  }

  /** nginx passes each request through two caches too, but without encryption between them. */
  #shieldRow(): Row {
    let pageCount = 0
    const newPages = () => Array.from({ length: 1000 }, () => `/pages/${++pageCount}`)
    const row = this.#row(
      'shield',
      'cacheable pages of 900 bytes, each once, through a shield; both edges',
      async at => this.#repeated(() => this.#requestOnce(at, 'shielded', newPages())),
      { hasCaddy: false },
    )
    return {
      ...row,
      prepare: async () => {
        const { edge, peer } = await row.prepare()
        const shield = await this.#network.startShield()
        await this.#site('shielded', folder => {
          const origin = `http://${originOf(this.#network)}`
          writeFileSync(join(folder, 'index.html'), '<!doctype html>\n<title>Application</title>\n')
          writeFileSync(join(folder, '_redirects'), `/pages/* ${origin}/pages/:splat 200\n`)
          writeFileSync(
            join(folder, '_proxy.json'),
            JSON.stringify({ origins: { [origin]: { shield: shield.address } } }),
          )
        })
        return { edge: Object.assign(edge, { shield }), peer }
      },
    }
  }

  /** Only the edge is restarted: the peers are compiled ahead of time, and have the files in the kernel's cache. */
  #afterStart(row: Row): Row {
    return {
      ...row,
      prepare: async () => {
        const contenders = await row.prepare()
        const restart = () => this.#network.restartEdge()
        return { ...contenders, edge: Object.assign(contenders.edge, { restart }) }
      },
    }
  }

  #once<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    return (this.#done.get(key) ?? this.#done.set(key, work()).get(key)) as Promise<Result>
  }

  #folder(name: string): string {
    const folder = join(this.#network.folder, 'sites', name)
    mkdirSync(folder, { recursive: true })
    return folder
  }

  #host(site: string): string {
    return `${site}.${this.#network.suffix}:${ports.https}`
  }

  #url(site: string, path: string): string {
    return `https://${this.#host(site)}${path}`
  }

  #site<Paths>(name: string, write: (folder: string) => Paths): Promise<Paths> {
    return this.#once(name, async () => {
      const paths = write(this.#folder(name))
      await this.#network.publish(this.#folder(name), name)
      return paths
    })
  }

  /** An edge compresses a file in the background after its first request. Rounds begin when that is done. */
  #texts(): Promise<string[]> {
    return this.#once(`compressed by ${this.#network.pid}`, async () => {
      const copies = this.#folder('texts.br')
      const paths = await this.#site('texts', folder => writeTexts(folder, copies, 200, this.#random))
      const options = ['-skI', '-H', 'Accept-Encoding: br', '--connect-to', `::${this.#network.address}:`]
      for (let tries = 0; tries < 300; tries++) {
        const { stdout } = await run('curl', [...options, ...paths.map(path => this.#url('texts', path))])
        if (stdout.match(/^content-encoding: br/gim)?.length === paths.length) return paths
        await delay(1000)
      }
      throw new Error('The edge does not compress the texts.')
    })
  }

  #manySites(): Promise<BrowserLoad['requests']> {
    return this.#once('sites', async () => {
      const versions: { root: string; paths: string[] }[] = []
      for (let i = 0; i < versionCount; i++) {
        const paths = writeImages(this.#folder(`version-${i}`), 20, this.#random)
        versions.push({
          root: await this.#network.publish(this.#folder(`version-${i}`), `version-${i}`),
          paths,
        })
      }
      const sites = Array.from({ length: siteCount }, (_, i) => ({
        label: `shop-${i}`,
        ...versions[i % versionCount]!,
      }))
      await this.#network.addNames(sites)
      const urls = sites.flatMap(({ label, paths }) => paths.map(path => [this.#host(label), path] as const))
      return shuffle(this.#random, urls)
    })
  }

  #application(): Promise<void> {
    return this.#site('application', folder => {
      writeFileSync(join(folder, 'index.html'), '<!doctype html>\n<title>Application</title>\n')
      const origin = originOf(this.#network)
      const rules = ['api', 'media'].map(part => `/${part}/* http://${origin}/${part}/:splat 200\n`)
      writeFileSync(join(folder, '_redirects'), rules.join(''))
    })
  }

  #function(): Promise<void> {
    return this.#site('function', folder => {
      writeFileSync(join(folder, 'index.html'), '<!doctype html>\n<title>Function</title>\n')
      writeFileSync(join(folder, '_functions.json'), '{}')
      const code = `export default { fetch: () => new Response('x'.repeat(900)) }\n`
      writeFileSync(join(this.#folder('function/functions/api/items'), '[id].js'), code)
    })
  }

  async #ranges(at: Target, lengthKib: number): Promise<Drive> {
    const path = await this.#site('video', folder => writeFilm(folder, videoMib))
    const ranges = { lengthBytes: 1024 * lengthKib, fileBytes: 1024 * 1024 * videoMib }
    return this.#browser(at, [[this.#host('video'), path]], { ranges })
  }

  async #requestOnce(at: Target, site: string, paths: readonly string[]): Promise<number> {
    const file = join(this.#network.folder, 'urls')
    writeFileSync(file, paths.map(path => this.#url(site, path)).join('\n'))
    return h2load(at, ['-m10', `-n${paths.length}`, '-i', file])
  }

  /** All connections of one h2load request the same sequence, so each connection has a process of its own. */
  #h2load(at: Target, site: string, paths: readonly string[], options = ['-m10']): Drive {
    const urls = paths.map(path => this.#url(site, path))
    return async seconds => {
      const clients = Array.from({ length: 8 }, (_, i) => {
        const file = join(this.#network.folder, `urls-${i}`)
        writeFileSync(file, zipfSequence(this.#random, urls, 20_000).join('\n'))
        return file
      })
      // The lists for another build are written meanwhile, so that both loads begin together.
      await delay(0)
      const counts = await Promise.all(
        clients.map(file => h2load(at, [...options, `-D${seconds}`, '-i', file])),
      )
      return counts.reduce((sum, count) => sum + count)
    }
  }

  #browser(
    at: Target,
    urls: BrowserLoad['requests'],
    options: Pick<BrowserLoad, 'revalidates' | 'balancer' | 'ranges'> = {},
  ): Drive {
    const program = ['-c', '1', process.execPath, join(import.meta.dirname, 'browser-client.ts')]
    const client = spawn('taskset', program, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
    this.#network.stack.defer(async () => void (await stopProcess(client)))
    const ended = once(client, 'exit').then(() => [0])
    return async seconds => {
      const requests = zipfSequence(this.#random, urls, 50_000)
      const origin = `https://${at.address}:${ports.https}`
      const servername = urls[0]![0].split(':')[0]!
      client.send({ origin, servername, requests, seconds, ...options } satisfies BrowserLoad)
      const [answers] = await Promise.race([once(client, 'message'), ended])
      if (answers === 0) throw new Error(`${at.address} gave a wrong response`)
      return answers as number
    }
  }

  #repeated(send: () => Promise<number>): Drive {
    return async seconds => {
      let answers = 0
      for (const endsAt = performance.now() + 1000 * seconds; performance.now() < endsAt;)
        answers += await send()
      return answers
    }
  }
}

const run = promisify(execFile)

async function h2load({ address }: Target, words: readonly string[]): Promise<number> {
  const program = ['-c', '1', 'h2load', `--connect-to=${address}:${ports.https}`]
  // On an overloaded machine, h2load can miss the end of its duration.
  const { stdout } = await run('taskset', [...program, ...words], { timeout: 120_000 })
  const answers = /(\d+) succeeded, 0 failed, 0 errored.*\n.* 0 3xx, 0 4xx, 0 5xx/.exec(stdout)?.[1]
  if (answers === undefined) throw new Error(`${address} gave wrong responses:\n${stdout}`)
  return Number(answers)
}
