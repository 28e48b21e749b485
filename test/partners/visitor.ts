// A visitor who asks a validating resolver, and loads the pages at each address that it gets.

import assert from 'node:assert/strict'
import { delay } from '../../base/io/clock.ts'
import { askAll } from '../e2e/answer-watcher.ts'
import { type DomainLab, resolverAddress } from '../e2e/domain-lab.ts'
import { webHost } from '../e2e/https-lab.ts'

export interface Expected {
  /** The start page. */
  readonly page: string
  /** The text of `note.example.com`. */
  readonly note: string
  /** The only address that DNS may name for the site. */
  readonly only?: string
}

/** The resolver of the lab forgets after 2 s what others keep for up to 30 s, so edges get only half of the minute. */
const graceMs = 30_000
const watchMs = 20_000

export class Visitor {
  readonly #lab: DomainLab

  constructor(lab: DomainLab) {
    this.#lab = lab
  }

  /** Call it right after an event. */
  async requireServed(expected: Expected): Promise<void> {
    await delay(graceMs)
    for (const endsAt = performance.now() + watchMs; performance.now() < endsAt; await delay(500))
      await this.#visit(expected)
  }

  /** Returns the head and the body, and then the certificate. */
  load(address: string, path: string, host = webHost): Promise<string> {
    const options = `--noproxy '*' --max-time 20 --cacert roots.pem --resolve ${host}:443:${address}`
    return this.#lab.type(`curl -sSi ${options} -w '\\n%{certs}' https://${host}${path}`)
  }

  async #visit({ page, note, only }: Expected): Promise<void> {
    const wanted: Record<string, RegExp> = {
      [`${webHost} A`]: /^NOERROR\n.* IN A /,
      [`${webHost} AAAA`]: /^NOERROR$/,
      [`${webHost} HTTPS`]: /^NOERROR/,
      'app.example.com A': /^NOERROR\n.* IN A 46\.1\.1\.1$/,
      'example.com MX': /^NOERROR\n.* MX 10 mail\.example\.com\.$/,
      'mail.example.com A': /^NOERROR\n.* A 60\.1\.1\.25$/,
      'note.example.com TXT': new RegExp(`^NOERROR\n.* TXT "${note}"$`),
      'missing.example.com A': /^(NXDOMAIN|NOERROR)$/,
    }
    const answers = await askAll(this.#lab, resolverAddress, Object.keys(wanted))
    assert.deepEqual(
      answers.map(({ question }) => question),
      Object.keys(wanted),
    )
    for (const { question, text, isValidated } of answers) {
      assert.match(text, wanted[question]!)
      assert.ok(isValidated, `${question} is not validated`)
    }
    const addresses = [...answers[0]!.text.matchAll(/ IN A (\S+)/g)].map(([, address]) => address!)
    if (only !== undefined) assert.deepEqual(addresses, [only])
    for (const address of addresses) {
      const start = await this.load(address, '/')
      assert.match(start, new RegExp(`^HTTP/\\S+ 200.*\r\n\r\n${page}\n`, 's'), `${address} sends ${start}`)
      assert.match(start, /^x-shop: open\r$/im)
      assert.match(await this.load(address, '/old'), /^HTTP\/\S+ 301/)
    }
  }
}
