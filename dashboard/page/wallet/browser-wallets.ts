// The wallets that are installed in the browser (EIP-6963), and requests to them (EIP-1193).

export interface BrowserWallet {
  readonly info: {
    readonly uuid: string
    readonly name: string
    /** Data URI. */
    readonly icon: string
    /** Stable across page loads, unlike `uuid`. */
    readonly rdns: string
  }
  readonly provider: {
    request(call: { readonly method: string; readonly params?: readonly unknown[] }): Promise<unknown>
  }
}

/** Calls back once for each wallet that announces itself. Returns a function that unsubscribes. */
export function watchWallets(onWallet: (wallet: BrowserWallet) => void): () => void {
  const seen = new Set<string>()
  const announced = (event: Event): void => {
    const { detail } = event as CustomEvent<BrowserWallet>
    if (seen.has(detail.info.uuid)) return
    seen.add(detail.info.uuid)
    onWallet(detail)
  }
  addEventListener('eip6963:announceProvider', announced)
  dispatchEvent(new Event('eip6963:requestProvider'))
  return () => removeEventListener('eip6963:announceProvider', announced)
}

/** Wallets reject with objects that are not instances of Error. */
export function walletError(error: unknown): { readonly code: number; readonly message: string } {
  const { code, message } = (error ?? {}) as { code?: unknown; message?: unknown }
  return {
    code: typeof code === 'number' ? code : -32_603,
    message: typeof message === 'string' ? message : 'The wallet failed.',
  }
}
