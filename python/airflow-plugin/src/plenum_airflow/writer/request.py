"""The web request that is being answered, and how it shows a refusal."""

from __future__ import annotations

from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Callable, Iterator

from ..advice import with_environment
from ..client import Denied
from ..retry import Unavailable
from .decide import Refusal


@dataclass
class Request:
    refuse: Callable[[str, int], Exception]
    """Returns the error that shows this message and status to the user."""
    user: str | None = None
    typed_password: str | None = field(default=None, repr=False)
    hidden_keys: tuple[str, ...] = ()
    """The keys of `extra` whose values the form did not show."""

    @contextmanager
    def refusing(self, outcome: str) -> Iterator[None]:
        """Shows the user why the block failed, after an outcome such as "Not saved"."""
        try:
            try:
                yield
            except (Denied, Unavailable) as error:
                raise Refusal(f"{error}. Run `plenum status`.", 503) from None
        except Refusal as refusal:
            raise self.refuse(f"{outcome}. {with_environment(str(refusal))}", refusal.status) from None


current_request: ContextVar[Request | None] = ContextVar("plenum_request", default=None)
