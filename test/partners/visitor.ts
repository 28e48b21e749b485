// A visitor who asks a validating resolver, and loads the pages at each address that it gets.

import assert from 'node:assert/strict'
import { delay } from '../../base/io/clock.ts'
import { askAll } from '../e2e/answer-watcher.ts'
import { type DomainLab, resolverAddress } from '../e2e/domain-lab.ts'
import { otherThan, type Team } from './teams.ts'

export interface Expected {
  /** The start page. */
  readonly page: string
  /** The text of the record `note`. */
  readonly note: string
  /** Whether the team has no server. */
  readonly isDown?: boolean
}

/** The resolver of the lab forgets after 2 s what others keep for up to 30 s, so edges get only half of the minute. */
const graceMs = 30_000
const watchMs = 10_000

export class Visitor {
  readonly #lab: DomainLab

  constructor(lab: DomainLab) {
    this.#lab = lab
  }

  /** Call it right after an event. */
  async requireServed(expected: ReadonlyMap<Team, Expected>): Promise<void> {
    await delay(graceMs)
    for (const endsAt = performance.now() + watchMs; performance.now() < endsAt; await delay(500))
      for (const [team, one] of expected) await this.visit(team, one)
  }

  /** Returns the head and the body, and then the certificate. */
  load(address: string, path: string, host: string): Promise<string> {
    const options = `--noproxy '*' --max-time 20 --cacert roots.pem --resolve ${host}:443:${address}`
    return this.#lab.type(`curl -sSi ${options} -w '\\n%{certs}' https://${host}${path}`)
  }

  async visit(team: Team, { page, note, isDown }: Expected): Promise<void> {
    const { domain } = team
    const shop = `shop.${domain}`
    const { address } = isDown ? otherThan(team) : team
    const wanted: Record<string, RegExp> = {
      [`${shop} A`]: new RegExp(`^NOERROR\n.* IN A ${address}$`),
      [`${shop} AAAA`]: /^NOERROR$/,
      [`${shop} HTTPS`]: /^NOERROR/,
      [`app.${domain} A`]: new RegExp(`^NOERROR\n.* IN A ${team.address}$`),
      [`${domain} MX`]: new RegExp(`^NOERROR\n.* MX 10 mail.${domain}.$`),
      [`mail.${domain} A`]: /^NOERROR\n.* A 60\.1\.1\.25$/,
      [`note.${domain} TXT`]: new RegExp(`^NOERROR\n.* TXT "${note}"$`),
      [`missing.${domain} A`]: /^(NXDOMAIN|NOERROR)$/,
    }
    const answers = await askAll(this.#lab, resolverAddress, Object.keys(wanted))
    assert.deepEqual(
      answers.map(({ question }) => question),
      Object.keys(wanted),
    )
    for (const { question, text, isValidated } of answers) {
      assert.match(text, wanted[question]!, `${question}: ${text}`)
      assert.ok(isValidated, `${question} is not validated`)
    }
    const start = await this.load(address, '/', shop)
    assert.match(start, new RegExp(`^HTTP/\\S+ 200.*\r\n\r\n${page}\n`, 's'), `${address} sends ${start}`)
    assert.match(start, /^x-shop: open\r$/im)
    assert.match(await this.load(address, '/old', shop), /^HTTP\/\S+ 301/)
    if (isDown) return
    assert.match(await this.#spf(team, address), /^pass$/m)
    assert.match(await this.#spf(team, otherThan(team).address), /^fail$/m)
  }

  /** The exit code of spfquery is its result. */
  async #spf({ domain }: Team, sender: string): Promise<string> {
    return (await this.#lab.try(`spfquery -ip ${sender} -sender ada@${domain}`)).stdout
  }
}
