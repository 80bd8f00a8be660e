"""A TCP relay on loopback, which can end its connections and change its target."""

import contextlib
import socket
import threading


class Relay:
    """Passes each new connection on to the port in `target`, unless it is closed."""

    def __init__(self, port: int, target: int) -> None:
        self.is_closed = False
        self.port = port
        self.target = target
        self._listener = socket.create_server(("127.0.0.1", port), backlog=256)
        self._sockets: set[socket.socket] = set()
        threading.Thread(target=self._accept, daemon=True).start()

    def cut(self) -> None:
        """Ends the present connections."""
        for end in list(self._sockets):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.cut()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            self._sockets.add(client)
            if not self.is_closed:
                responses = threading.Thread(target=self._copy, args=(server, client), daemon=True)
                responses.start()
                self._copy(client, server)
                # A new connection reuses a closed socket's descriptor, so no thread may still be about to use it.
                for end in (client, server):
                    with contextlib.suppress(OSError):
                        end.shutdown(socket.SHUT_RDWR)
                responses.join()
        self._sockets.discard(client)

    @staticmethod
    def _copy(source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
