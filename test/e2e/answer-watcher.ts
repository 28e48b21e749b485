// Asks a resolver the same questions each second, and keeps every answer that differs from the first.

import assert from 'node:assert/strict'
import { delay } from '../../base/io/clock.ts'
import { until } from '../harness/processes.ts'
import { type DnsLab, ttlS } from './dns-lab.ts'

export interface Answer {
  readonly question: string
  /** The response code and the sorted records, without their TTLs. */
  readonly text: string
  readonly isValidated: boolean
}

/** Like any client, dig asks again after two seconds: a resolver needs that long to notice a stopped server. */
const digOptions = ['+noall', '+comments', '+question', '+answer', '+nottlid', '+noedns', '+tries=5']

/** Takes questions such as `example.com MX`. Those without a response are missing in the result. */
export async function askAll(lab: DnsLab, server: string, questions: readonly string[]): Promise<Answer[]> {
  const output = await lab.dig(server, ...digOptions, ...questions.flatMap(question => question.split(' ')))
  return output.split(';; Got answer:').slice(1).map(answerIn)
}

function answerIn(output: string): Answer {
  const [, name, type] = /^;(\S+)\.\s+IN\s+(\S+)$/m.exec(output) ?? []
  const records = output.match(/^[^;\n].*/gm) ?? []
  const lines = [/status: (\w+)/.exec(output)![1], ...records.map(line => line.replace(/\s+/g, ' ')).sort()]
  return {
    question: `${name} ${type}`,
    text: lines.join('\n'),
    isValidated: /flags:[^;]* ad[ ;]/.test(output),
  }
}

export class AnswerWatcher {
  rounds = 0
  /** The answers of the first round. */
  first: readonly Answer[] | undefined
  readonly #lab: DnsLab
  readonly #questions: readonly string[]
  readonly #mustValidate: (question: string) => boolean
  readonly #wrong: string[] = []
  #stop = new AbortController()
  #running: Promise<void> | undefined

  constructor(lab: DnsLab, questions: readonly string[], mustValidate: (question: string) => boolean) {
    this.#lab = lab
    this.#questions = questions
    this.#mustValidate = mustValidate
  }

  start(resolver: string): void {
    this.#stop = new AbortController()
    this.#running = this.#watch(resolver, this.#stop.signal)
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** Resolves when the caches have been filled anew, and all answers so far were right. */
  async passed(): Promise<void> {
    const wanted = this.rounds + ttlS + 2
    await until('further answers', 120_000, async () => this.rounds >= wanted || undefined)
    const wrong = this.#wrong.splice(0)
    if (wrong.length === 0) return
    const failures = (await this.#lab.try('grep -h -E "SERVFAIL|failure" 10.0.0.*.log | tail -5')).stdout
    assert.fail(`${wrong.length} wrong answers, such as:\n${wrong.slice(0, 5).join('\n')}\n${failures}`)
  }

  async #watch(resolver: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const second = delay(1000, signal)
      await askAll(this.#lab, resolver, this.#questions).then(
        answers => this.#judge(answers),
        ({ message }: Error) => this.#wrong.push(message.slice(0, 200)),
      )
      this.rounds++
      await second
    }
  }

  #judge(answers: readonly Answer[]): void {
    this.first ??= answers
    if (answers.length !== this.#questions.length)
      return void this.#wrong.push(`${answers.length} of ${this.#questions.length} questions were answered`)
    for (const [i, { question, text, isValidated }] of answers.entries()) {
      const before = this.first[i]?.text
      if (text !== before) this.#wrong.push(`${question} was ${before}, and is ${text}`)
      else if (!isValidated && this.#mustValidate(question)) this.#wrong.push(`${question} is not validated`)
    }
  }
}
