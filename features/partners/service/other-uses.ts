// Finds the hosts whose addresses matter to more than browsers. A partner serves only HTTP.

import type { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { spfHosts } from '../../../resolver/zone/spf.ts'

export interface OtherUse {
  readonly host: string
  readonly type: 'MX' | 'SRV' | 'SPF'
}

export function otherUsesIn(log: ChangeLog): OtherUse[] {
  const hostOf = (text: string): string => text.replace(/\.$/, '').toLowerCase()
  return log.recordSets().flatMap(({ name, type, entries }) =>
    entries.flatMap(({ data }): OtherUse[] => {
      if (type === 'MX' || type === 'SRV') return [{ type, host: hostOf(data.split(' ').at(-1)!) }]
      const own = name === '@' ? log.id.domain : `${name}.${log.id.domain}`
      return type === 'TXT' ? spfHosts(own, data).map(host => ({ type: 'SPF', host })) : []
    }),
  )
}

export function outageWarning({ host, type }: OtherUse): string {
  if (type === 'SPF')
    return (
      `An SPF record depends on the address of ${host}. During an outage that is the partner's, so its mail passes ` +
      'SPF and mail from your server fails. Replace "a" by "ip4:" and "ip6:".'
    )
  return (
    `An ${type} record names ${host}. During an outage it keeps your address, so that no ` +
    `${type === 'MX' ? 'mail' : 'client'} reaches the partner, and its site is offline. Give that record another host.`
  )
}
