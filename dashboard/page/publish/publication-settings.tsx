// How a site is served, in plain words. The edges read most of it from the file `_edges`, which the page writes.

import { useNetwork } from '../network/network-state.tsx'
import { isTeamAddress } from '../network-source.ts'
import { useOperation } from '../wallet/use-operation.tsx'

export interface SiteSettings {
  readonly isEncrypted: boolean
  readonly makePublic: boolean
  readonly skipTrial: boolean
  /** Space-separated two-letter codes. */
  readonly countries: string
  readonly preferred: string
  /** In INXT per 10⁹ bytes. */
  readonly priceMax: string
}

export const noSettings: SiteSettings = {
  isEncrypted: false,
  makePublic: false,
  skipTrial: false,
  countries: '',
  preferred: '',
  priceMax: '',
}

/** The content of `_edges`; empty if the folder keeps its own. */
export function edgeRules({ countries, preferred, priceMax }: SiteSettings): string {
  const lines = [
    ['allow', countries.toUpperCase()],
    ['prefer', preferred.toUpperCase()],
    ['price-max', priceMax && `gb=${priceMax.trim()}`],
  ]
  return lines.flatMap(([word, value]) => (value!.trim() === '' ? [] : [`${word} ${value}\n`])).join('')
}

/** Returns the settings of the live version, if the form can express all of its `_edges`. */
export function useLiveSettings(site: string | undefined): SiteSettings {
  const { result = '' } = useOperation('site.edgeRules', site ? { site } : undefined, {
    isKept: false,
    repeatMs: Infinity,
  })
  const after = (start: string): string => new RegExp(`^${start}(.*)`, 'm').exec(result)?.[1] ?? ''
  const read = { countries: after('allow '), preferred: after('prefer '), priceMax: after('price-max gb=') }
  const settings = { ...noSettings, ...read }
  return edgeRules(settings) === result ? settings : noSettings
}

interface SettingsFormProps {
  readonly settings: SiteSettings
  readonly change: (changed: Partial<SiteSettings>) => void
}

export function SettingsForm({ settings, change }: SettingsFormProps) {
  const { isPrivate } = useNetwork()
  const text = (
    name: 'countries' | 'preferred' | 'priceMax',
    label: string,
    hint: string,
    example: string,
  ) => (
    <label>
      {label}
      <input
        value={settings[name]}
        placeholder={example}
        size={14}
        autocomplete="off"
        onInput={event => change({ [name]: event.currentTarget.value })}
      />
      <small>{hint}</small>
    </label>
  )
  return (
    <details>
      <summary>More settings</summary>
      <label class="check">
        <input
          type="checkbox"
          checked={settings.isEncrypted}
          disabled={isTeamAddress}
          onChange={event => change({ isEncrypted: event.currentTarget.checked })}
        />
        Only people with the link can read the site
      </label>
      <small>
        {isTeamAddress
          ? 'Only your own computer can encrypt a site, because edges must not have its key.'
          : 'The files are encrypted on the machine of the dashboard, before edges get them.'}
      </small>
      <label class="check">
        <input
          type="checkbox"
          checked={settings.makePublic && !settings.isEncrypted}
          disabled={settings.isEncrypted}
          onChange={event => change({ makePublic: event.currentTarget.checked })}
        />
        Make the site public if it is encrypted now
      </label>
      <label class="check">
        <input
          type="checkbox"
          checked={settings.skipTrial}
          onChange={event => change({ skipTrial: event.currentTarget.checked })}
        />
        Skip the smoke test: go live even if pages fail
      </label>
      <div class="fields">
        {text('countries', 'Only edges in', 'Countries, separated by spaces. Empty: everywhere.', 'DE AT CH')}
        {text('preferred', 'If possible in', 'As long as an edge there serves.', 'DE')}
        {!isPrivate &&
          text('priceMax', 'Highest price, INXT', 'For 10⁹ bytes sent to visitors. Empty: any.', '0.02')}
      </div>
    </details>
  )
}
