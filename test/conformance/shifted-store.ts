// A store on a real Valkey or Redis whose clock the test sets.

import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { RedisEngine } from '../../features/stores/service/io/redis-engine.ts'
import { bytesOf } from '../../features/stores/service/redis-protocol.ts'
import { fixedAccount } from '../../features/stores/service/store-accounts.ts'
import { type EngineProgram, findEngine } from '../../services/key-value/io/engine-process.ts'

/** Adds the seconds in /shift to the date. It allocates nothing, because Redis's allocator reads the clock too. */
const shiftingLibrary = `#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
int gettimeofday(struct timeval *date, void *zone) {
  static char *text;
  if (!text) text = mmap(0, 16, PROT_READ, MAP_SHARED, open("/shift", O_RDONLY), 0);
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *date = (struct timeval){now.tv_sec + atol(text), now.tv_nsec / 1000};
  return 0;
}`

export class ShiftedStore implements Disposable {
  /** A snapshot followed by changes. */
  log: Uint8Array[] = []
  engine!: RedisEngine
  readonly #folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-clock-'))
  readonly #path: string
  readonly #open: typeof RedisEngine.open
  #shiftMs = 0

  /** `path` is that of the engine's program, or `auto`. */
  constructor(path: string, open: typeof RedisEngine.open) {
    this.#path = path
    this.#open = open
    const file = (name: string): string => join(this.#folder.path, name)
    execFileSync('g++', ['-w', '-shared', '-fPIC', '-xc', '-o', file('shift.so'), '-'], {
      input: shiftingLibrary,
    })
    writeFileSync(file('ld.so.preload'), '/shift.so')
    writeFileSync(file('shift'), '0'.padEnd(15))
  }

  date(): number {
    return Date.now() + this.#shiftMs
  }

  /** Accurate to a second. */
  setDate(date: number): void {
    const seconds = Math.round((date - Date.now()) / 1000)
    this.#shiftMs = 1000 * seconds
    writeFileSync(join(this.#folder.path, 'shift'), `${seconds}`.padEnd(15), { flag: 'r+' })
  }

  /** Replaces the engine by one that loads the log, and commits what its start has changed. */
  async start(): Promise<void> {
    this.engine?.close()
    const settings = { label: 'shop', account: fixedAccount(1e7), evictionPolicy: 'volatile-lru' }
    const options = { content: this.log, onChange() {}, onEnd() {} }
    this.engine = await this.#open(await this.#program(), settings, options)
    this.log.push(await this.engine.changes())
  }

  /** Commits the changes of a command, and returns its reply with spaces between the lines. */
  async send(line: string, database = 0): Promise<string> {
    const script = `redis.call('SELECT', ${database}) return redis.call(unpack(ARGV))`
    const socket = this.engine.connect().on('error', () => {})
    socket.write(bytesOf(['EVAL', script, '0', ...line.split(' ')]))
    const reply = await new Promise(resolve => socket.once('data', resolve))
    socket.destroy()
    this.log.push(await this.engine.changes())
    return `${reply}`.trim().replaceAll('\r\n', ' ')
  }

  async compact(): Promise<void> {
    this.log = []
    for await (const part of await (await this.engine.snapshot()).parts) this.log.push(part)
  }

  [Symbol.dispose](): void {
    this.engine?.close()
    this.#folder.remove()
  }

  async #program(): Promise<EngineProgram> {
    const { path, libraries } = (await findEngine(this.#path))!
    const mounts = ['/shift.so', '/shift', '/etc/ld.so.preload'].map(
      to => ({ access: 'read', from: join(this.#folder.path, to.replace('/etc', '')), to }) as const,
    )
    return { path, libraries: [...libraries, ...mounts] }
  }
}
