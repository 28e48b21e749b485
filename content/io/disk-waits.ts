// Decides whether the thread that answers readers may read files itself.
//
// After a slow read, the thread pool does the work for a hundred times as long, so the thread waits for the disk 1 % of
// the time at most. On a busy machine, most slow reads have another cause: the kernel ran another thread meanwhile.
// They are told apart by the kernel's count of blocks that the process has read from a device. Not every file system
// keeps that count, so other slow reads are limited too: to a tenth of the time, and 20 ms in a row.

const slowMs = 0.5
const pauseFactors = { disk: 100, other: 10 }
const creditMs = 20 * pauseFactors.other

export class DiskWaits {
  readonly #deviceReads: () => number
  #deviceReadsBefore: number
  #pausedUntil = Number.NEGATIVE_INFINITY

  constructor(deviceReads = () => process.resourceUsage().fsRead) {
    this.#deviceReads = deviceReads
    this.#deviceReadsBefore = deviceReads()
  }

  mayRead(now: number): boolean {
    return now >= this.#pausedUntil
  }

  add(startedAt: number, tookMs: number): void {
    if (tookMs <= slowMs) return
    const deviceReads = this.#deviceReads()
    this.#pausedUntil =
      deviceReads === this.#deviceReadsBefore
        ? Math.max(this.#pausedUntil, startedAt - creditMs) + pauseFactors.other * tookMs
        : startedAt + pauseFactors.disk * tookMs
    this.#deviceReadsBefore = deviceReads
  }
}
