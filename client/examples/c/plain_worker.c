/* Prints each job that a plain REP socket gets: plain_worker ADDRESS... */
#include <stdio.h>
#include <zmq.h>

int main(int argc, char** argv) {
    void* socket = zmq_socket(zmq_ctx_new(), ZMQ_REP);
    for (int i = 1; i < argc; ++i) {
        if (zmq_connect(socket, argv[i]) != 0) return perror(argv[i]), 2;
    }
    zmq_msg_t frame;
    zmq_msg_init(&frame);
    while (zmq_msg_recv(&frame, socket, 0) >= 0) {
        if (zmq_msg_more(&frame)) continue; /* the key */
        printf("%.*s\n", (int)zmq_msg_size(&frame), (const char*)zmq_msg_data(&frame));
        fflush(stdout);
        zmq_send(socket, "done", 4, 0);
    }
    return 1;
}
