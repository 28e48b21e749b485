// Undoes a build's changes to its output folder unless the version is published, also after Ctrl-C. The earlier files
// must not come back while the build can still write.

import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { setImmediate, setTimeout } from 'node:timers/promises'
import type { Leftovers } from '../client/gate/leftover-files.ts'
import type { BuildOutput } from '../client/project/build-output.ts'
import { extendLock } from '../client/project/output-lock.ts'
import { printBuildNote } from './build-note.ts'

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
const endingMs = 3000

export class PendingBuild {
  /** Files that a signal must not leave in the project. */
  readonly temporaryFiles = new Set<string>()
  #output: BuildOutput | undefined
  /** Resolves when the latest step has ended: the preparation of the folder, or a command. */
  #step: Promise<unknown> | undefined
  #interrupted: Promise<void> | undefined

  get leftovers(): Leftovers | undefined {
    return this.#output?.leftovers
  }

  /** Fault build/failed. */
  async begin(output: BuildOutput, handlesSignals: boolean): Promise<void> {
    this.#output = output
    if (handlesSignals) for (const signal of signals) process.on(signal, this.#interrupt)
    await this.during(output.prepare())
  }

  /** Makes a signal wait for `step`, and starts nothing after one. */
  async during<Result>(step: Promise<Result>): Promise<Result> {
    this.#step = step.catch(() => {})
    try {
      return await step
    } finally {
      await this.#handleSignals()
    }
  }

  /**
   * Returns the exit code and the signal. The child must have a pipe as its fourth descriptor: the programs that a
   * shell starts inherit it, so it closes when they have ended too.
   */
  async runCommand(start: () => ChildProcess): Promise<unknown[]> {
    await this.#handleSignals()
    const child = start()
    this.#step = new Promise(resolve => child.on('close', resolve))
    try {
      const [result, unlock] = await Promise.all([
        once(child, 'exit'),
        extendLock(this.#output!.folder, child.pid),
      ])
      await unlock()
      await this.#interrupted
      return result
    } finally {
      // A daemon that the build has started must not keep this process alive.
      child.stdio[3]?.destroy()
    }
  }

  /** Only the first call has an effect. */
  async settle(how: 'keep' | 'undo' | 'merge' | 'release'): Promise<void> {
    await this.during(this.#settle(how))
    for (const signal of signals) process.off(signal, this.#interrupt)
  }

  async #settle(how: Parameters<PendingBuild['settle']>[0]): Promise<void> {
    const output = this.#output
    this.#output = undefined
    await output?.[how]().catch(error =>
      printBuildNote(`the next build will restore the output folder: ${error}`),
    )
  }

  /** A signal that came while files were moved is read in the event loop's next poll, which lies between two turns. */
  async #handleSignals(): Promise<void> {
    await setImmediate()
    await setImmediate()
    await this.#interrupted
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#interrupted
    await this.settle('undo')
  }

  readonly #interrupt = (signal: NodeJS.Signals): void => {
    for (const one of signals) process.off(one, this.#interrupt)
    const ended = Promise.race([this.#step?.then(() => true), setTimeout(endingMs, false)])
    this.#interrupted = ended.then(async hasEnded => {
      // Otherwise the next build puts the files back.
      if (hasEnded) await this.#settle('undo')
      for (const file of this.temporaryFiles) rmSync(file, { force: true })
      process.kill(process.pid, signal)
    })
  }
}
