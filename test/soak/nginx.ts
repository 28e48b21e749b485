// An nginx beside the test process, which can be killed, made to hang, and brought back.

import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Testbed } from '../bed/testbed.ts'
import { temporaryFolder } from '../harness/place.ts'
import { type Started, startProcess, until } from '../harness/processes.ts'
import { loadPage } from '../harness/visitor.ts'

export const outages = ['is killed', 'hangs'] as const
export type Outage = (typeof outages)[number]

export class Nginx {
  readonly port: number
  readonly url: string
  /** The body of every response. Edges may cache it for a year, which must not hide an outage. */
  readonly page: string
  readonly #bed: Testbed
  readonly #folder: string
  #process: Started | undefined

  private constructor(bed: Testbed, port: number, folder: string) {
    this.port = port
    this.url = `http://${bed.hub}:${port}`
    this.page = `nginx at port ${port}`
    this.#bed = bed
    this.#folder = folder
  }

  static async open(bed: Testbed, port: number, stack: AsyncDisposableStack): Promise<Nginx> {
    const folder = await temporaryFolder('nginx', stack)
    const nginx = new Nginx(bed, port, folder)
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      one => `${one}_temp_path ${one};`,
    )
    await mkdir(join(folder, 'logs'))
    await writeFile(
      join(folder, 'nginx.conf'),
      `daemon off; master_process off; user root; pid nginx.pid; events {}
      http { access_log off; ${temporary.join(' ')}
        server { listen ${bed.hub}:${port}; expires 1y; return 200 '${nginx.page}'; } }`,
    )
    stack.defer(async () => void (await nginx.#process?.stop()))
    await nginx.recover()
    return nginx
  }

  async fail(outage: Outage): Promise<void> {
    if (outage === 'hangs') return void this.#process!.child.kill('SIGSTOP')
    await this.#process!.stop()
    this.#process = undefined
  }

  async recover(): Promise<void> {
    if (this.#process === undefined) {
      const words = ['nginx', '-p', this.#folder, '-c', 'nginx.conf', '-e', 'stderr']
      this.#process = startProcess(words, { stopSignal: 'SIGKILL' })
    } else this.#process.child.kill('SIGCONT')
    const request = { address: this.#bed.hub, port: this.port, host: 'nginx', path: '/', timeout: 5000 }
    await until(`nginx answers at port ${this.port}`, 30_000, () => loadPage(request))
  }
}
