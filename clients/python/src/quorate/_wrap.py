"""Wraps functions of the standard library, so that the program cannot tell the difference."""

from collections.abc import Callable
from functools import partial, update_wrapper
from types import ModuleType
from typing import Any


class _Wrapper(partial[Any]):
    __name__: str

    def __get__(self, instance: object, owner: type | None = None) -> "_Wrapper":
        """A built-in function is not bound as a class attribute. From Python 3.14, a plain partial is."""
        return self

    def __reduce__(self) -> str:
        """Pickles it by name, as in `Process(target=sys.exit)`."""
        return self.__name__


def wrap(module: ModuleType, name: str, wrapper: Callable[..., object]) -> None:
    """The wrapper gets the original function as its first argument. Its caller's frame is the program's."""
    original = getattr(module, name)
    replacement = _Wrapper(wrapper, original)
    update_wrapper(replacement, original)
    replacement.__module__, replacement.__name__ = module.__name__, name
    setattr(module, name, replacement)
