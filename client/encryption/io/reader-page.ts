// The only readable page of an encrypted site: gets the key from the link or from a passphrase, and starts the service
// worker that decrypts the site.

interface Settings {
  /** In base64; absent for a site without a passphrase. */
  readonly salt?: string
  readonly iterations: number
}

const settings = JSON.parse(document.querySelector('#settings')!.textContent) as Settings
const form = document.querySelector('form')!
const field = document.querySelector('input')!
const message = document.querySelector('#message')!
/** Guards against a reload loop in a browser that opens the page without its worker. */
const reloadedAt = 'inxt-reloaded-at'
const reloadPauseMs = 5000

const bytesOf = (base64: string): Uint8Array<ArrayBuffer> =>
  Uint8Array.from(atob(base64), character => character.charCodeAt(0))

function show(text: string): void {
  message.textContent = text
  form.hidden = settings.salt === undefined
}

async function keyFrom(passphrase: string): Promise<Uint8Array<ArrayBuffer>> {
  const text = new TextEncoder().encode(passphrase.trim().normalize('NFKC'))
  const material = await crypto.subtle.importKey('raw', text, 'PBKDF2', false, ['deriveBits'])
  const { salt = '', iterations } = settings
  const derivation = { name: 'PBKDF2', hash: 'SHA-256', salt: bytesOf(salt), iterations }
  return new Uint8Array(await crypto.subtle.deriveBits(derivation, material, 256))
}

/** Without a key, the one of an earlier visit is used. */
async function open(key: Uint8Array | undefined, otherwise: string): Promise<void> {
  await navigator.serviceWorker.register('/inxt-worker.js')
  const { active } = await navigator.serviceWorker.ready
  const { port1, port2 } = new MessageChannel()
  const answered = new Promise<string>(resolve => {
    port1.onmessage = ({ data }) => resolve(data as string)
  })
  active!.postMessage(key, [port2])
  const result = await answered
  if (result !== 'open') return show(result === 'offline' ? 'The site cannot be loaded now.' : otherwise)
  if (Date.now() - Number(sessionStorage.getItem(reloadedAt)) < reloadPauseMs)
    return show(
      'This browser does not run the worker that decrypts the site. A private window may be the cause.',
    )
  sessionStorage.setItem(reloadedAt, `${Date.now()}`)
  // Strip the key from the URL, so that copying it does not share the site by accident.
  history.replaceState(null, '', location.pathname + location.search)
  location.reload()
}

async function start(): Promise<void> {
  if (!isSecureContext || !('serviceWorker' in navigator))
    return show('Browsers decrypt only over HTTPS. Open the https:// address of this site.')
  const [, linked] = /^#key=([\w-]{43})$/.exec(location.hash) ?? []
  const ask =
    settings.salt === undefined ? 'This site opens with its complete link, which ends with a key.' : ''
  if (linked === undefined) return open(undefined, ask)
  return open(bytesOf(linked.replaceAll('-', '+').replaceAll('_', '/')), 'The key in this link is incorrect.')
}

function report(error: unknown): void {
  show(`The site cannot be opened: ${error instanceof Error ? error.message : error}`)
}

form.addEventListener('submit', event => {
  event.preventDefault()
  message.textContent = 'Opening …'
  keyFrom(field.value)
    .then(key => open(key, 'This passphrase is incorrect.'))
    .catch(report)
})
addEventListener('hashchange', () => start().catch(report))
start().catch(report)

export type {}
