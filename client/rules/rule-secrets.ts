// Stores and deletes the secrets of password rules: the passwords, and the key for the cookies of a form.

import { randomBytes } from 'node:crypto'
import { Fault, isFault } from '../../base/fault.ts'
import { cookieKeyOf, type PasswordRule, secretsOfRule } from '../../edge/rules/password-cookie.ts'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { secretPrefix } from './password-rules.ts'

/** Most rules have no password, and this code takes time to load. */
const loadSecrets = () => import('../secrets/site-secrets.ts')

/** Returns the names of the secrets that a rule needs. */
function secretsOf(rule: SiteRule | undefined): string[] {
  return rule?.action === 'password' ? secretsOfRule(rule) : []
}

/**
 * Without its secrets, a rule would refuse everybody. A new password comes with a new key, so that no cookie becomes
 * valid again when an earlier password returns. `present` are the rules in force.
 */
export async function storeSecrets(
  request: SiteRequest & { readonly password?: string | undefined; readonly copies?: number | undefined },
  rule: PasswordRule,
  present: readonly SiteRule[],
): Promise<void> {
  const { password, site } = request
  const { listSecrets, setSecrets } = await loadSecrets()
  const cookieKey = cookieKeyOf(rule.secret)
  const isKeyUsed = present.flatMap(secretsOf).includes(cookieKey)
  const newKey = (rule.form || isKeyUsed) && { [cookieKey]: randomBytes(32).toString('base64url') }
  if (password !== undefined)
    return setSecrets({ ...request, values: { ...newKey, [rule.secret]: password } })
  const stored = (await listSecrets(request)).flatMap(({ key, isPreview }) => (isPreview ? [] : key))
  if (!stored.includes(rule.secret))
    throw new Fault('input/invalid', `${site} has no secret ${rule.secret}`, {
      hint: `Set it first: inxt secret set ${rule.secret} ${site}`,
    })
  if (newKey && !(isKeyUsed && stored.includes(cookieKey))) await setSecrets({ ...request, values: newKey })
}

/** Deletes the secrets that `storeSecrets` made for a removed rule, unless one of the `others` needs them. */
export async function deleteSecrets(
  request: SiteRequest,
  removed: SiteRule | undefined,
  others: readonly SiteRule[],
): Promise<void> {
  const needed = others.flatMap(secretsOf)
  const [password, ...cookieKeys] = secretsOf(removed)
  const own = password?.startsWith(secretPrefix) ? [password, ...cookieKeys] : cookieKeys
  for (const key of own.filter(one => !needed.includes(one)))
    await (await loadSecrets()).deleteSecret({ ...request, key }).catch(error => {
      if (!isFault(error)) throw error
      request.onWarning?.(`The secret ${key} of the rule was not deleted: ${error.message}`)
    })
}
