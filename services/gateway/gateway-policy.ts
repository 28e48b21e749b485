// What a gateway serves: whatever its allow list names, or everything if it has none, except what the deny list names.

import { domainToASCII } from 'node:url'
import { base36 } from 'multiformats/bases/base36'
import { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import type { DenyList } from '../../content/deny/deny-list.ts'
import { type ContentPath, ipnsKeyOf } from '../../content/ipfs/content-path.ts'
import { canonicalCid } from '../../edge/gateway/cid-host-names.ts'

export class GatewayPolicy {
  /** Names, wildcards (`*.NAME`) and canonical CIDs. */
  readonly #allowed: ReadonlySet<string>
  readonly #denyList: () => DenyList

  /** Throws Fault `config/invalid`. */
  constructor(allowed: string, denyList: () => DenyList) {
    this.#allowed = new Set(allowed.split(',').filter(Boolean).flatMap(spellingsOf))
    this.#denyList = denyList
  }

  /** `name` is a name in ASCII, an IPNS key in base36 or a canonical CID. */
  allows(name: string): boolean {
    if (this.#allowed.size === 0 || this.#allowed.has(name)) return true
    return name
      .split('.')
      .some((_, i, labels) => i > 0 && this.#allowed.has(`*.${labels.slice(i).join('.')}`))
  }

  /** Whether a rule names one of the steps, or the path below one. */
  denies(steps: readonly ContentPath[], segments: readonly string[] = []): boolean {
    const list = this.#denyList()
    if (list.size === 0) return false
    const path = segments.filter(Boolean).join('/')
    // The same page has several URLs.
    const paths = ['', path, `${path}.html`, `${path}/index.html`.replace(/^\//, '')]
    return steps.some(step => {
      const cid = step.kind === 'ipfs' ? step.cid : ipnsKeyOf(step.name)
      const below = ['', ...paths.map(one => [step.path, one].filter(Boolean).join('/'))]
      if (cid !== undefined) return below.some(one => list.deniesCid(cid, one))
      return step.kind === 'ipns' && below.some(one => list.deniesName([step.name], one))
    })
  }

  hasBlock(cid: CID): boolean {
    return this.#denyList().deniesCid(cid)
  }

  hasPath(root: string, path: string): boolean {
    const list = this.#denyList()
    return list.size > 0 && list.deniesCid(CID.parse(root), path)
  }
}

/** A text such as `Qm…` may be a CID or an IPNS key. */
function spellingsOf(entry: string): string[] {
  const hashes = [canonicalCid(entry), ipnsKeyOf(entry)?.toString(base36)].filter(text => text !== undefined)
  if (hashes.length > 0) return hashes
  const [, star = '', name = ''] = /^(\*\.)?(.*?)\.?$/.exec(entry)!
  const ascii = domainToASCII(name)
  if (/^[\w$-]+(\.[\w$-]+)*$/.test(ascii) && (star !== '' || ascii.includes('.'))) return [star + ascii]
  throw new Fault(
    'config/invalid',
    `gateway.allow: ${entry.slice(0, 80)} is not a name, an IPNS key or a CID`,
    {
      hint: 'Write entries such as name.eth, *.name.eth or docs.example.org, separated by commas.',
    },
  )
}
