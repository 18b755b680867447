/** The exports of `access` that other features use. */
export { readLastReview } from './last-review.ts'
export { type AccessShown, showAccess } from './show.ts'
