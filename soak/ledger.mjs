/**
 * Checks that the server loses no acknowledged write when it is killed. An `Account` writes to one item on the server,
 * such as a secret or a token, and tracks the item's expected state.
 *
 * The expected state is the last one that the server acknowledged. A change (a `Move`) in progress may or may not have
 * been applied, so several states can be valid. After the kill, the item is read again. Its state must be one of the
 * valid states, and becomes the new expected state.
 *
 * @typedef {{
 *   label: string,
 *   to: any,                                    the state after the move
 *   also?: any[],                               other valid states if the move's outcome is unknown
 *   send: (life: Life) => Promise<any>,           the response body; throws `Gone`
 *   settle?: (body: any) => any,                    the state from the response, if more detailed than `to`
 *   pause?: number,                             ms until the next move
 * }} Move
 * @typedef {{
 *   name: string,
 *   first: any,                                 the initial state
 *   prepare?: (life: Life) => Promise<void>,
 *   next: (state: any, random: Random) => Move,
 *   observe: (life: Life, states: any[]) => Promise<any>,
 *   show?: (state: any) => any,                     the part of a state that can be read back
 * }} Thing
 */
import { isDeepStrictEqual } from 'node:util'
import { Gone, Refused } from './life.mjs'
import { randomOf } from './random.mjs'

/** Thrown when an acknowledged write is missing, or a write was only partly applied. */
export class Loss extends Error {}

export class Account {
  #thing
  #random
  #state
  #possible
  #doing = 'nothing'
  #last = 'nothing'
  /**
   * Counts of moves that were acknowledged, cut off by a kill, or refused by the server. `happened` counts the cut-off
   * and refused moves that took effect anyway.
   */
  counts = { acknowledged: 0, cutOff: 0, refused: 0, happened: 0 }

  constructor(thing, seed) {
    this.#thing = thing
    this.#random = randomOf(seed, thing.name)
    this.#state = thing.first
    this.#possible = [thing.first]
  }

  prepare(life) {
    return this.#thing.prepare?.(life)
  }

  /**
   * Executes moves until the server exits or `until` returns true. With `mayFail`, the server may respond with 500, for
   * example when the disk is full. The item is then checked before the next move.
   */
  async work(life, { mayFail = false, until = () => false } = {}) {
    while (!until()) {
      const move = this.#thing.next(this.#state, this.#random)
      this.#doing = move.label
      this.#possible = [this.#state, move.to, ...(move.also ?? [])]
      try {
        const refused = await this.#make(move, life, mayFail)
        if (refused) continue
      } catch (error) {
        if (!(error instanceof Gone))
          throw new Error(`${this.#thing.name}: ${move.label}: ${error.message}`, { cause: error })
        this.counts.cutOff += 1
        return
      }
      this.#last = move.label
      this.counts.acknowledged += 1
      if (move.pause !== undefined) await new Promise((resolve) => setTimeout(resolve, move.pause))
    }
  }

  /** @returns {Promise<boolean>} whether the server refused the move, which only `mayFail` allows */
  async #make(move, life, mayFail) {
    try {
      const body = await move.send(life)
      this.#become(move.settle === undefined ? move.to : move.settle(body))
      return false
    } catch (error) {
      if (!mayFail || !(error instanceof Refused) || error.status !== 500) throw error
    }
    this.counts.refused += 1
    await this.check(life)
    // Without this pause, the account would retry immediately and starve the other accounts.
    await new Promise((resolve) => setTimeout(resolve, 20))
    return true
  }

  #become(state) {
    this.#state = state
    this.#possible = [state]
    this.#doing = 'nothing'
  }

  /** @throws {Loss} */
  async check(life) {
    const { observe, show = (state) => state, name } = this.#thing
    const seen = await observe(life, this.#possible)
    const at = this.#possible.findIndex((state) => isDeepStrictEqual(show(state), seen))
    if (at === -1) {
      const states = this.#possible.map((state) => JSON.stringify(show(state))).join('\n    or    ')
      throw new Loss(
        `${name}: last acknowledged: ${this.#last}; in flight at the kill: ${this.#doing}\n    expected ${states}\n    found ${JSON.stringify(seen)}`,
      )
    }
    if (at > 0) this.counts.happened += 1
    this.#become(this.#possible[at])
  }
}
