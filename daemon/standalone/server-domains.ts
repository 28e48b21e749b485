// What `--domain` means for a single server: a data folder, and certificates that it orders itself.

import { join } from 'node:path'
import { domainToASCII } from 'node:url'
import { Fault } from '../../base/fault.ts'
import { cacheFolder } from '../../base/io/environment-variables.ts'
import { usualAuthority } from '../../config/certificate-settings.ts'
import type { CertificateContext } from '../../services/certificates/io/acme-account.ts'
import type { OwnCertificates, OwnOptions } from '../../services/certificates/io/own-certificates.ts'
import { printLine } from '../io/stdout.ts'

export interface DomainOptions {
  readonly domain?: readonly string[]
  readonly data?: string
}

/** Returns the domains in ASCII and lower case. Throws Fault `input/invalid`. */
export function domainsOf({ domain = [] }: DomainOptions, countMax = 100): string[] {
  if (domain.length > countMax)
    throw new Fault(
      'input/invalid',
      `--domain is given ${domain.length} times; this server takes ${countMax}`,
    )
  return domain.map(text => {
    const name = /[/:?#]/.test(text) ? '' : domainToASCII(text).replace(/\.$/, '')
    if (/^(?=.{1,180}$)([a-z0-9-]{1,63}\.)*[a-z][a-z0-9-]{0,62}$/.test(name)) return name
    throw new Fault('input/invalid', `--domain ${text.slice(0, 80)}: this is not a domain`, {
      hint: 'Write it without a scheme, a port or an asterisk, such as example.org.',
    })
  })
}

export function folderOf({ data }: DomainOptions, domain = 'localhost'): string {
  return data ?? join(cacheFolder(), `serve-${domain}`)
}

/** Throws Fault `config/unreadable`. */
export async function automaticCertificates(
  context: CertificateContext,
  options: OwnOptions,
): Promise<OwnCertificates> {
  const given = context.settings['certificates.authority']
  const authority =
    given !== 'none' ? given : /(^|\.)localhost$/.test(options.own[0]) ? 'local' : usualAuthority
  const terms = authority === 'local' ? '' : '; ordering them accepts the terms of this authority'
  printLine(`certificates: from ${authority}, kept in ${context.folder}${terms}`)
  const { openOwnCertificates } = await import('../../services/certificates/io/own-certificates.ts')
  const settings = { ...context.settings, 'certificates.authority': authority }
  return openOwnCertificates({ ...context, settings }, options)
}
